# A node that offers the functions of your program. Put this file and `.dockerignore` beside its package.json.
FROM node:26-slim
WORKDIR /app
ENV NODE_ENV=production
# Skein may be installed from a file, such as skein-<version>.tgz.
COPY package*.json *.tgz ./
RUN npm ci
COPY . .
# Mount volumes here, as compose.yaml does, or name a server for actors and workflows. Other files go with the container.
RUN mkdir -p .skein/state .skein/durable && chown -R 1000 .skein
USER 1000
ENV SKEIN_TRANSPORT=tcp://0.0.0.0:7420 SKEIN_HEALTH=0.0.0.0:7401 SKEIN_LOGS=json
EXPOSE 7420 7401
HEALTHCHECK --start-period=30s CMD ["node", "-e", "fetch('http://127.0.0.1:7401/ready').then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))"]
ENTRYPOINT ["node", "node_modules/skein/bin/skein.js"]
CMD ["node", "--entry", "src/app.ts", "--grace", "30s"]
