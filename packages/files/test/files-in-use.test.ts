import { expect, it } from "vitest";
import { listFiles, recordUse } from "../src/files-in-use.js";

const addresses = (): string[] => listFiles().map(({ address }) => address);

it("the bytes of a file are added up, and what may be secret in its address is left out", () => {
	const address = "https://ann:pw@host/a.csv?signature=x,y#z, s3://key:secret@bucket/what?.csv";
	recordUse(address, "read", 5);
	recordUse(address, "read", 7);
	recordUse(address, "written", 1);
	expect(listFiles()).toMatchObject([{ address: "https://host/a.csv, s3://bucket/what?.csv", read: 12, written: 1 }]);
});

it("a program that reads very many files remembers only the last ones", () => {
	for (let at = 0; at < 1_000; at += 1) recordUse(`file:/data/${at}`, "read", 1);
	expect(addresses()).toContain("file:/data/999");
	expect(addresses()).not.toContain("file:/data/700");
});
