/** Makes a Windows library without code, whose one export leads to a function of another library. The layout is that of PE32+. */

type Field = readonly [offset: number, value: number | string];

const PAGE = 4096;
const [SIGNATURE, COFF, OPTIONAL, SECTION] = [64, 68, 88, 328];
/** The second page has the export directory, its three tables, and their strings. Its addresses equal its file offsets. */
const [EXPORTS, ADDRESSES, NAMES, ORDINALS, NAME, TARGET] = [
	PAGE,
	PAGE + 40,
	PAGE + 44,
	PAGE + 48,
	PAGE + 64,
	PAGE + 256,
];

const pair = (low: number, high: number): number => low + high * 2 ** 16;

/** @param target `library.function` */
export function forwardingLibrary(name: string, target: string): Buffer {
	const fields: Readonly<Record<string, Field>> = {
		dosMagic: [0, "MZ"],
		signatureOffset: [60, SIGNATURE],
		signature: [SIGNATURE, "PE"],
		machineAndSectionCount: [COFF, pair(0x8664, 1)],
		headerSizeAndDllFlags: [COFF + 16, pair(SECTION - OPTIONAL, 0x2022)],
		magic: [OPTIONAL, 0x20b],
		imageBase: [OPTIONAL + 24, 0x6000_0000],
		sectionAlignment: [OPTIONAL + 32, PAGE],
		fileAlignment: [OPTIONAL + 36, PAGE],
		imageSize: [OPTIONAL + 56, 2 * PAGE],
		headersSize: [OPTIONAL + 60, PAGE],
		subsystemAndNoExecuteFlag: [OPTIONAL + 68, pair(3, 0x100)],
		directoryCount: [OPTIONAL + 108, 16],
		exportsAddress: [OPTIONAL + 112, EXPORTS],
		exportsSize: [OPTIONAL + 116, PAGE],
		sectionSize: [SECTION + 8, PAGE],
		sectionAddress: [SECTION + 12, EXPORTS],
		sectionFileSize: [SECTION + 16, PAGE],
		sectionFileOffset: [SECTION + 20, EXPORTS],
		sectionIsReadableData: [SECTION + 36, 0x4000_0040],
		functionCount: [EXPORTS + 20, 1],
		nameCount: [EXPORTS + 24, 1],
		addressTable: [EXPORTS + 28, ADDRESSES],
		nameTable: [EXPORTS + 32, NAMES],
		ordinalTable: [EXPORTS + 36, ORDINALS],
		targetAddress: [ADDRESSES, TARGET],
		nameAddress: [NAMES, NAME],
		name: [NAME, name],
		target: [TARGET, target],
	};
	const file = Buffer.alloc(2 * PAGE);
	for (const [offset, value] of Object.values(fields)) {
		if (typeof value === "string") file.write(value, offset);
		else file.writeUInt32LE(value, offset);
	}
	return file;
}
