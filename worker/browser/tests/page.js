// Drives the page `/compute`.

const PATIENCE = { timeout: 300_000, polling: 50 };

export async function visit(browser, grid) {
  const page = await browser.newPage();
  await page.goto(`${grid.site}/compute`);
  await reaches(page, "ready");
  return page;
}

export const holds = (page, condition, ...args) =>
  page.waitForFunction(condition, PATIENCE, ...args);
export const reaches = (page, state) =>
  holds(page, (it) => !document.querySelector(`[data-state=${it}]`).hidden, state);
export const firstStep = (page) =>
  page.$eval("#slots li", (row) => Number(row.dataset.firstStep));

export async function compute(page) {
  await page.click("#start");
  await reaches(page, "computing");
}
