// Test helpers that drive the `/compute` page.

const WAIT_OPTIONS = { timeout: 300_000, polling: 50 };

export async function openPage(browser, grid) {
  const page = await browser.newPage();
  await page.goto(`${grid.site}/compute`);
  await waitForState(page, "ready");
  return page;
}

export const waitFor = (page, condition, ...args) =>
  page.waitForFunction(condition, WAIT_OPTIONS, ...args);
export const waitForState = (page, state) =>
  waitFor(page, (name) => !document.querySelector(`[data-state=${name}]`).hidden, state);
export const firstStep = (page) =>
  page.$eval("#slots li", (row) => Number(row.dataset.firstStep));

export async function startComputing(page) {
  await page.click("#start");
  await waitForState(page, "computing");
}
