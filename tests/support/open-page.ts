/** Opens pages in a real browser, and remembers the errors that they report. */
import axe from "axe-core";
import { type Browser, chromium, type Page } from "playwright-core";

export const CHROMIUM = "/usr/bin/chromium";
/** In milliseconds. This includes the work of a compiler that reads types. */
export const TIMEOUT_MS = 100_000;
const quiet = ["--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-component-update"];

let browser: Browser | undefined;
/** The errors of all pages. */
export const wrong: string[] = [];

export async function openPage(): Promise<Page> {
	browser ??= await chromium.launch({ executablePath: CHROMIUM, args: quiet });
	const page = await browser.newPage();
	page.setDefaultTimeout(TIMEOUT_MS);
	page.on("pageerror", ({ message }) => wrong.push(message));
	return page;
}

/** What keeps people from reading the page who use a keyboard or a screen reader, or see colours badly, as `axe` finds it. */
export async function barriersOn(page: Page): Promise<readonly string[]> {
	if (await page.evaluate("globalThis.axe === undefined")) await page.evaluate(axe.source);
	// Without this option, axe also describes each element that passes.
	const { violations } = (await page.evaluate('axe.run({ resultTypes: ["violations"] })')) as axe.AxeResults;
	return violations.flatMap(({ help, nodes }) => nodes.map(({ html }) => `${page.url()}: ${help}: ${html}`));
}

export async function closeBrowser(): Promise<void> {
	await browser?.close();
}
