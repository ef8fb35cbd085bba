# Three nodes on one machine: `docker compose up --build`. Every command of Compose needs the secret, so put it into a file first:
#   (umask 077; echo "SKEIN_SECRET=$(openssl rand -hex 32)" >> .env)
services:
  skein:
    build: .
    # It ends processes that tasks have left behind.
    init: true
    deploy:
      replicas: 3
    environment:
      SKEIN_SECRET: ${SKEIN_SECRET:?set it in .env to a random text that all nodes share}
      # The name of the service leads to all its containers.
      SKEIN_DISCOVERY_DNS: skein:7420
      # All containers share the volumes, which outlive them. Remove a line if skein.config.ts names that store.
      SKEIN_ACTORS_STORE: file:/app/.skein/state
      SKEIN_DURABLE_STORE: file:/app/.skein/durable
    volumes:
      - actor-states:/app/.skein/state
      - workflow-runs:/app/.skein/durable
    stop_grace_period: 40s
    restart: unless-stopped
volumes:
  actor-states:
  workflow-runs:
