// Shows what is being computed: a job's public description, and a picture of the program's state.
import { t } from "./language.js";
import { $, setText } from "./words.js";

let shownPreview = "";

/** Draws a width, a height and RGB pixels. The worker has checked that they match. */
async function drawPreview(project) {
  const response = await fetch(`preview/${project}`);
  if (!response.ok) return;
  const bytes = new Uint8Array(await response.arrayBuffer());
  const [width, height] = [bytes[0] | (bytes[1] << 8), bytes[2] | (bytes[3] << 8)];
  const image = new ImageData(width, height);
  image.data.forEach((_, at) => (image.data[at] = at % 4 === 3 ? 255 : bytes[4 + at - (at >> 2)]));
  Object.assign($("preview"), { width, height }).getContext("2d").putImageData(image, 0, 0);
}

export function showScience({ projects, slots }) {
  const shown = projects.find((it) => it.slots > 0) ?? projects.find((it) => it.science.length > 0);
  const { number, title, science: [job], preview } = shown ?? { science: [], preview: null };
  const work = slots.find((slot) => slot.work && slot.work.project === title)?.work;
  $("science").hidden = !job && !work;
  setText("science-title", job?.title ?? work?.job ?? "");
  setText("summary", job?.summary ?? work?.description ?? "");
  setText("scientist", work ? t("Submitted by {}", work.submitter) : "");
  $("more").hidden = !job?.link;
  if (job?.link) $("more").href = job.link;
  const hasPreview = preview !== null && (Boolean(work) || !job?.has_picture);
  $("preview").hidden = !hasPreview;
  if (hasPreview && shownPreview !== `${number}/${preview}`) {
    shownPreview = `${number}/${preview}`;
    drawPreview(number).catch(() => (shownPreview = ""));
  }
  const picture = !hasPreview && job?.has_picture && `picture/${number}/${job.job}`;
  $("picture").hidden = !picture;
  if (picture && $("picture").getAttribute("src") !== picture) $("picture").src = picture;
}
