/**
 * What to do about each error, for the page docs/ERRORS.md. No program needs these texts, so nothing imports this file. The
 * codes of the macro are on a page of their own, DIAGNOSTICS.md.
 */
import type { ErrorCode } from "./error-codes.js";

export const remedies: Readonly<Record<Exclude<ErrorCode, `SKEIN_MACRO_${string}`>, string>> = {
	SKEIN_ACTOR_DEADLOCK:
		"Break the cycle: send one of the messages with `tell`, or list the method in `@actor({ reentrant: […] })`.",
	SKEIN_ACCESS_DENIED:
		"`skein access test` shows which rule applies. Change `access` on the node that denied it, or use another certificate.",
	SKEIN_ACTOR_EVENTS:
		"Broadcast from a running actor of `actorOf`. For large data, broadcast an id and let listeners call for it.",
	SKEIN_ACTOR_GONE: "Spawn a new actor, or use a keyed actor (`actorOf`), which is reactivated automatically.",
	SKEIN_ACTOR_KEY: "Use a non-empty string, such as the id of the entity that the actor represents.",
	SKEIN_ACTOR_MAILBOX_FULL: "Send more slowly, or spread the work over several keys.",
	SKEIN_ACTOR_METHOD:
		"Check the name. Methods that start with `#` or are `private` cannot be called from outside the actor.",
	SKEIN_ACTOR_STATE:
		"Only actors obtained with `actorOf` have saved state. Put each state in its own instance field, whose name does not start with `#`.",
	SKEIN_ACTOR_STATE_CONFLICT: "Call the method again. It then starts from the saved state.",
	SKEIN_ACTOR_STATE_FORMAT:
		"Upgrade this node to the release that wrote the state. If the state is older than the program, convert it in `migrate`.",
	SKEIN_ACTOR_STATE_UNCONFIRMED: "Check the state store, and call the method again. It has not run.",
	SKEIN_ACTOR_STATE_UNSAVED:
		"Save each change with `update()` or `save()`. If a save was in flight, check the state store, or give the node a longer grace period with `--grace`.",
	SKEIN_CHANNEL_BLOCKING:
		"Use the asynchronous methods on the main thread, or move the work into a distributed function.",
	SKEIN_CHANNEL_CLOSED: "Send before `close()`, or open the channel again.",
	SKEIN_CHANNEL_FULL: "Read faster, open the channel with more `slots`, or let it wait or drop messages (`whenFull`).",
	SKEIN_CHANNEL_GPU: "The message includes the driver's error. `nvidia-smi` shows whether the driver works.",
	SKEIN_CHANNEL_INVALID: "The message says what is wrong. [CHANNELS.md](CHANNELS.md) lists all addresses and types.",
	SKEIN_CHANNEL_LOST: "Reopen the channel once the other program is running.",
	SKEIN_CHANNEL_MESSAGE: "Send values of the channel's type (`of`).",
	SKEIN_CHANNEL_OCCUPIED:
		'Open the channel with `producers: "many"` or `consumers: "many"`, or wait until the other thread has exited.',
	SKEIN_CHANNEL_RELEASED: "Call `release()` or `commit()` once for each slot.",
	SKEIN_CHANNEL_TYPE: "Use the same `of`, `slots`, `producers` and `consumers` in all programs that open the channel.",
	SKEIN_CLUSTER_SPLIT: "Wait until the partition heals, or call from the surviving side.",
	SKEIN_CODEC_UNSENDABLE:
		"The message shows the path to the value. For an instance of a class, add the call of sendable() that it shows. Otherwise send plain data.",
	SKEIN_CODEC_LIMIT:
		"Send less at once, or use `share()`, a file or a stream. [LIMITS.md](LIMITS.md) lists the limits.",
	SKEIN_CODEC_MALFORMED: "The data was corrupted in transit, or was not sent by Skein.",
	SKEIN_CONFIG_UNKNOWN_KEY: "The message suggests the closest key.",
	SKEIN_CONFIG_INVALID: "The message says what is expected. `skein config` shows where each value comes from.",
	SKEIN_CONFIG_LOAD: "The message shows the cause, and the line if the error is in the file.",
	SKEIN_CONTRACT_LOCK: "Restore `skein.lock` from version control, or regenerate it with `skein check --accept`.",
	SKEIN_CONTRACT_MISMATCH:
		"Start nodes with the caller's version of the function, or make the types compatible ([CONTRACTS.md](CONTRACTS.md)).",
	SKEIN_CONTRACT_VIOLATION: "The message shows the path to the value. Correct the value, or the function's type.",
	SKEIN_DATA_CHANGED:
		"To start over, delete the directory or run without `resume`. See [DATASETS.md](DATASETS.md#resuming).",
	SKEIN_DATA_INVALID: "Correct the option or the file that the message names.",
	SKEIN_DATA_ROW:
		'Correct the row, or set the option that the message names. `onBadRow: "skip"` leaves out malformed rows.',
	SKEIN_DURABLE_CANCELLED: "Start a new run if the work is still needed.",
	SKEIN_DURABLE_CHANGED: "Start a node with the previous code to finish this run, or cancel the run.",
	SKEIN_DURABLE_FORMAT: "The message names the cause. If a later release wrote the record, upgrade this node.",
	SKEIN_DURABLE_FULL: "Free up space on the disk, or in the server's stream.",
	SKEIN_DURABLE_KEY_LOCKED: "Retry the call, or make fewer concurrent calls with the same key.",
	SKEIN_DURABLE_NOT_IDEMPOTENT: "If it is safe to run the function twice, declare it with `idempotent: true`.",
	SKEIN_DURABLE_OUTSIDE: "Call the function with `durable().spawnFn(…)`.",
	SKEIN_DURABLE_REPLAY:
		"Move the request into a step. Its result is then recorded, and a replay uses the recorded result.",
	SKEIN_DURABLE_SLEEPS: "Do not catch this error: the run resumes automatically.",
	SKEIN_DURABLE_STEP:
		"Give each step of a run a unique name. In a loop, include the index. Retry a step when the run's current attempt has ended.",
	SKEIN_DURABLE_TIMEOUT: "Catch the error, and handle the case that no signal arrives.",
	SKEIN_DURABLE_TOO_LARGE: "Store the data elsewhere, and pass a reference to it.",
	SKEIN_DURABLE_UNCONFIGURED: "Set `durable.store` or `durable.server`, to the same value on all nodes.",
	SKEIN_DURABLE_UNKNOWN:
		"Check the id, and that this program uses the same store. Finished runs are retained for `durable.keep`.",
	SKEIN_FILES_ARCHIVED:
		"Request it with `restore: true`, which the provider charges for, and try again after the time that the message gives.",
	SKEIN_FILES_CHANGED: "Open the file again.",
	SKEIN_FILES_CONFLICT: "Choose another name, or remove the existing file or directory.",
	SKEIN_FILES_DENIED:
		"Check the file's permissions, the credentials, and the directories that the node serves (`files`).",
	SKEIN_FILES_INVALID: "[FILES.md](FILES.md) lists the address formats.",
	SKEIN_FILES_KIND: "Check the address: only directories can be listed, and only files can be opened.",
	SKEIN_FILES_LIMIT: "Use a server that supports range requests, or free up disk space.",
	SKEIN_FILES_MISSING: "Check the address. `skein ls` shows what is there.",
	SKEIN_FILES_SOURCE: "Check the node or server that the message names.",
	SKEIN_FILES_TIMEOUT: "Try again, or increase `timeout`.",
	SKEIN_FUNCTION_UNREGISTERED: "The message shows three ways to make it distributed.",
	SKEIN_FUNCTION_UNNAMED: "Give the function a name, or an `id`.",
	SKEIN_FUNCTION_DUPLICATE: "Rename one of them, or give it another `id`.",
	SKEIN_FUNCTION_UNKNOWN: "Start the node with the module that defines the function (`--entry`).",
	SKEIN_FUNCTION_LOAD: "`cause` is the module's error. Fix it; the next call loads the module again.",
	SKEIN_FUNCTION_OPTIONS: "The message names the options.",
	SKEIN_GATEWAY_ACCESS:
		"Send `authorization: Bearer …` with one of the keys in `gateway.keys`, or with a token that `gateway.authorize` accepts.",
	SKEIN_GATEWAY_AUTHORIZE: "Retry the request. Check the services on which `gateway.authorize` depends.",
	SKEIN_GATEWAY_BODY: 'Send an array of the arguments, such as `[1, "two"]`.',
	SKEIN_GATEWAY_DISCONNECTED: "Repeat the call if `mayHaveRun` is false, or if it is safe to run it twice.",
	SKEIN_GATEWAY_CLOSED: "Retry the request at another gateway, or after the restart.",
	SKEIN_GATEWAY_ENCODING: "Send the body uncompressed, in UTF-8.",
	SKEIN_GATEWAY_FOREIGN:
		"Add the origin to `gateway.origins`, or use the address that the gateway listens on. For actors and runs, other machines need `gateway.authorize` or `gateway.keys`.",
	SKEIN_GATEWAY_KEY: "Use a new key for each request that is not a retry.",
	SKEIN_GATEWAY_METHOD: "The `allow` header of the response lists the methods.",
	SKEIN_GATEWAY_PROTOCOL: "Use `skein/client` of the gateway's release, or of an earlier one.",
	SKEIN_GATEWAY_RATE: "Wait as long as `retry-after` says, or raise the limit that the message names.",
	SKEIN_GATEWAY_RUN: "Treat the items so far as incomplete. `skein durable` shows the error of the run.",
	SKEIN_GATEWAY_SIZE: "Send less, or raise `gateway.maxBody` or `gateway.maxMessage`.",
	SKEIN_GATEWAY_TYPES: "Run `skein build`, or install `ts-morph` where the gateway runs.",
	SKEIN_GATEWAY_UNKNOWN: "Check the id. The gateway exposes only what `gateway.expose` and `gateway.actors` list.",
	SKEIN_LINK_CLOSED: "The call is retried if its function allows it (`idempotent`, `retries`).",
	SKEIN_LINK_FRAME: "The peer at this address is not a Skein node, or the data was corrupted in transit.",
	SKEIN_LINK_HANDSHAKE: "Check the address, the release, and that both sides have the same `secret` or certificates.",
	SKEIN_LINK_TIMEOUT: "Check that the other machine is up, and that its program does not block the main thread.",
	SKEIN_MEMORY_AWAY: "Try again when the node is back.",
	SKEIN_MEMORY_BOUNDS: "Use a position between 0 and the length of the memory.",
	SKEIN_MEMORY_FULL: "Allocate less, free other memory, or use a node with more memory.",
	SKEIN_MEMORY_GONE: "Allocate it again. Remote memory does not survive its node.",
	SKEIN_MAP_INVALID: "The message says what is expected. [MAP.md](MAP.md) lists the inputs and options.",
	SKEIN_MAP_ITEM: "`cause` is the thrown value, and `itemIndex` the index of the item.",
	SKEIN_MESH_FAILED: "`cause` is the function's error.",
	SKEIN_MESH_INVALID: "The message says what is missing. [MESH.md](MESH.md) shows a complete job.",
	SKEIN_NODE_DRAINING: "No action is needed: the call goes to another node if there is one.",
	SKEIN_NODE_OVERLOADED: "Start more nodes, or make fewer concurrent calls.",
	SKEIN_NODE_SURROUNDINGS:
		"Pass the values to the function as arguments, or set the variables where the node is started.",
	SKEIN_OBJECT_FULL: "Free objects, or raise `objects.memory` and `objects.disk`.",
	SKEIN_OBJECT_GONE:
		"Share the value again, and free it only when it is no longer needed. A kept result is recomputed if its function is `idempotent`.",
	SKEIN_OVERLOADED: "Wait for results before you make more calls, or raise `limits.maxPending`.",
	SKEIN_PENDING_TIMEOUT:
		"Start more nodes, or increase `pendingTimeout`. `skein explain` shows what a call is waiting for.",
	SKEIN_PROCESS_DENIED: "Add the program to `processes.allow` on the node.",
	SKEIN_PROCESS_LAGGED: "Read the output once, and pass the chunks on.",
	SKEIN_PROCESS_OPTIONS: "The message names the option.",
	SKEIN_PROCESS_START: "The message includes the operating system's error. The program must be installed on the node.",
	SKEIN_RUNTIME_CLOSED: "Make the calls before `shutdown()`.",
	SKEIN_RUNTIME_IN_TASK: "Do it in the main program, and pass the result to the function.",
	SKEIN_RUNTIME_DUPLICATE: "Install only one copy: `npm ls skein` shows both, and `npm dedupe` often fixes it.",
	SKEIN_SCHEDULER_INVALID: "The message names the field. [PLACEMENT.md](PLACEMENT.md) lists the placement options.",
	SKEIN_STREAM_EXPECTED: "Use `spawnStream` for functions that return a stream, and `spawnFn` for all others.",
	SKEIN_STREAM_OVERRUN: "The sender is not Skein, which always waits for the reader. Fix the sender's flow control.",
	SKEIN_SYNC_CLOSED: "Use it before it is closed, or catch this error and treat it as the end.",
	SKEIN_SYNC_EMPTY:
		"Wait with `receive()` instead of `tryReceive()`. Give `select` at least one branch that does not return `noMatch`, or catch this error.",
	SKEIN_SYNC_FULL: "Wait with `send()`, `acquire()` or `lock()` instead of the methods that start with `try`.",
	SKEIN_SYNC_INVALID: "The message says what is expected.",
	SKEIN_SYNC_LAGGED:
		"Read faster, or increase the channel's capacity. The next `receive()` continues with the oldest retained value.",
	SKEIN_SYNC_LOST: "Restart the other end, and resend what it did not acknowledge.",
	SKEIN_SYNC_TIMEOUT: "Increase the timeout, or find out why the operation is slow.",
	SKEIN_TASK_CANCELLED: "`abort()` was called, or an abort signal fired.",
	SKEIN_TASK_DEADLINE: "Increase `timeout` or `runTimeout`, or give the function less work.",
	SKEIN_TASK_EVICTED: "The message says why. The call is retried if its function allows it (`idempotent`).",
	SKEIN_TASK_LOGS: "Spawn it with `place().withLogs()`.",
	SKEIN_TASK_STARVED:
		"Request less of the resource in the parent function, or add capacity. Otherwise the two may deadlock. For a blocked thread, set `pool.replaceBlocked`.",
	SKEIN_TASK_UNAWAITED: "Put `await` before the call that the stack shows, or catch its error.",
	SKEIN_TASK_LOST: "`cause` says what was lost. To retry such calls, declare the function `idempotent` with `retries`.",
	SKEIN_TASK_NONE: "Call it in a distributed function, before the function returns.",
	SKEIN_THREAD_LOCAL_DISPOSE:
		"The message names the declaration. Its `dispose` must finish within 5 s, and must not spawn calls.",
	SKEIN_TRANSPORT_ADDRESS: "The message shows a correct address.",
	SKEIN_TRANSPORT_DENIED: "Check the credentials and permissions on the server ([NATS.md](NATS.md)).",
	SKEIN_TRANSPORT_IN_USE: "Stop the other program, or choose another address.",
	SKEIN_TRANSPORT_INSECURE: "Give all nodes a `secret` or certificates, or listen on 127.0.0.1.",
	SKEIN_TRANSPORT_UNREACHABLE: "Check the address, and that the node or server is running.",
	SKEIN_UNSCHEDULABLE: "The message says what each node lacks, and the smallest change that would help.",
};
