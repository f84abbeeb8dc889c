/**
 * Measures what one open page costs a JVM that has many jobs, and how soon it shows a failure. The arguments are the
 * numbers of jobs. It needs the jar of `mvn package`, and takes about two minutes for each.
 */
import { readFile } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import { openBrowser } from "./fixture/browser.js";
import { JavaProgram } from "./fixture/java.js";

const WARM_UP_SECONDS = 15;
const WINDOW_SECONDS = 30;
const FAILURES = 10;

/** The user and system time of a process. Linux counts it in hundredths of a second, so this is percent of a core. */
async function percentOfACore({ pid }) {
  const ticks = async () => {
    const fields = (await readFile(`/proc/${pid}/stat`, "utf8")).split(") ")[1].split(" ");
    return Number(fields[11]) + Number(fields[12]);
  };
  await pause(WARM_UP_SECONDS * 1_000);
  const before = await ticks();
  await pause(WINDOW_SECONDS * 1_000);
  return ((await ticks()) - before) / WINDOW_SECONDS;
}

/** Fails a run, or stops a job, at varying moments between two requests of the page. */
async function delays(page, site) {
  const found = [];
  for (let job = 0; job < FAILURES; job++) {
    await pause(job * 130);
    const began = performance.now();
    await fetch(`${site}/${job % 2 ? "stop" : "fail"}/${job}`);
    await page.waitForFunction((name) => document.querySelector(`article[data-name="${name}"]`).dataset.level !== "well", `job-${job}`, { polling: 20 });
    found.push(Math.round(performance.now() - began));
  }
  return found.sort((first, second) => first - second);
}

for (const jobs of process.argv.slice(2)) {
  const program = new JavaProgram();
  let browser;
  try {
    await program.compile("ManyJobs");
    const jvm = program.start([jobs]);
    const [, site] = await jvm.said(/^listening at (\S+)\n/m);
    browser = await openBrowser();
    let answers = 0;
    browser.page.on("response", (response) => (answers += response.url().includes("/application?")));
    await browser.page.goto(`${site}/mesh/`);
    await browser.page.getByText("Everything runs").waitFor();
    answers = 0;
    const open = await percentOfACore(jvm.process);
    const rate = answers / (WARM_UP_SECONDS + WINDOW_SECONDS);
    const shownAfter = await delays(browser.page, site);
    await browser.page.goto("about:blank");
    // This comes last, so that the work which remains from the start counts against the page.
    const closed = await percentOfACore(jvm.process);
    console.log(`${jobs} jobs: ${closed.toFixed(1)} % of a core with the page closed, ${open.toFixed(1)} % with it open, at ${rate.toFixed(2)} requests a second`);
    console.log(`${jobs} jobs: failures showed after ${shownAfter.join(", ")} ms`);
  } finally {
    await browser?.close();
    await program.stop();
  }
}
