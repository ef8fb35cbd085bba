/** Everything that is measured, in the order of the table. */
import { actorSubjects } from "./actors/subjects.js";
import { generatedCodecSubjects } from "./codec/generated-subjects.js";
import { codecSubjects } from "./codec/subjects.js";
import { compilerSubjects } from "./compiler/subjects.js";
import { fileSubjects } from "./files/subjects.js";
import type { Subject } from "./harness/subject.js";
import { localSubjects } from "./local/subjects.js";
import { objectSubjects } from "./objects/subjects.js";
import { natsSubjects } from "./remote/nats-subjects.js";
import { remoteSubjects } from "./remote/subjects.js";
import { schedulerSubjects } from "./scheduler/subjects.js";
import { startSubjects } from "./start/subjects.js";

export const subjects: readonly Subject[] = [
	...localSubjects,
	...actorSubjects,
	...objectSubjects,
	...fileSubjects,
	...remoteSubjects,
	...natsSubjects,
	...codecSubjects,
	...generatedCodecSubjects,
	...schedulerSubjects,
	...compilerSubjects,
	...startSubjects,
];
