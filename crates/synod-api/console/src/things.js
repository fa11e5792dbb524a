// The page of one thing, the list of a kind, and the search for both.

import { buttons, heldCommand } from "./actions.js";
import { h } from "./dom.js";
import { history } from "./history.js";
import { KINDS } from "./kinds.js";
import { fields, link, note, records, section, state, textOf } from "./show.js";
import { here, rowsOf } from "./view.js";

/** @import { Row } from "./api.js" */
/** @import { View } from "./view.js" */

const PAGE = 50;
/** How many pages of 1,000 a search reads of each kind. */
const SEARCHED = 20;
/** The fields for the cursor and the size of a page, where they are not `after` and `limit`. @type {Record<string, [string, string]>} */
const PAGING = {
  "topic/read": ["from", "max"],
  "journal/read": ["from", "limit"],
  "mail/history": ["before", "limit"],
};

const capital = (/** @type {string} */ word) => word.charAt(0).toUpperCase() + word.slice(1);

/** One page of a list, with a link to the next. @param {View} view @param {string} verb @param {Row} query @param {string} columns */
async function paged(view, verb, query, columns) {
  const [cursor, size] = PAGING[verb] ?? ["after", "limit"];
  const option = verb.replace("/", "-");
  const place = view.route.query[option];
  const page = await view.maybe(verb, { ...query, [cursor]: place, [size]: PAGE });
  const rows = rowsOf(page);
  const hasMore = page.next !== undefined && rows.length >= (cursor === "from" ? PAGE : 0);
  const turn = (/** @type {unknown} */ to, /** @type {string} */ text) =>
    h("a", { href: here({ [option]: to }), "data-key": text }, text);
  return [
    records(view, rows, columns),
    h("p", { class: "row" }, place && turn(undefined, "First page"), hasMore && turn(page.next, "Next page")),
  ];
}

/** @param {View} view @param {string} about @returns {Promise<Row[]>} */
async function why(view, about) {
  return (await view.maybe("space/why", { about, now: view.time })).found ?? [];
}

/** @param {View} view */
export async function thing(view) {
  const { page: kind, name } = view.route;
  const { show, parts = [] } = KINDS[kind] ?? {};
  const isPath = kind === "lock" && !/^\d+$/.test(name);
  const [[reasons], reply] = await Promise.all([
    why(view, `${kind}:${name}`),
    show && !isPath ? view.maybe(show, { [kind]: name }) : /** @type {Row} */ ({}),
  ]);
  const { index, time: _, held, ...rest } = reply;
  const shown = { ...held, ...rest, ...(kind === "doc" && { values: undefined, next: undefined }) };
  if (shown.matter === "command") shown.command = heldCommand(await view.maybe("fleet/show"), shown);
  const votes = kind === "ballot" ? await view.all("ballot/votes", { ballot: name }) : [];
  const mayVote = votes.some(({ voter, choice }) => voter === view.me.principal && (!choice || shown.changes));
  /** @type {import("./kinds.js").Part[]} */
  const lists = isPath ? [["Locks", "lock/list", "touching", "lock names agent since note"]] : index ? parts : [];
  const jobs = kind === "item" ? (shown.jobs ?? []).map((/** @type {Row} */ { job }) => `job:${job}`) : [];
  const sentences = [...(reasons?.because ?? []), ...(reasons?.next ?? [])].map((text) =>
    h("li", { class: "text" }, text),
  );
  const word = reasons?.state ?? shown.state;
  return [
    h("h1", {}, `${capital(kind)} ${name} `, word && state(word)),
    index && buttons(view, kind, { [kind]: name, ...shown, mayVote }),
    reasons
      ? section("Why", h("ul", {}, sentences))
      : !index && note(`No such ${kind} at this moment, or you may not see it. An event below leads to its moment.`),
    index && section("State", fields(view, shown)),
    await Promise.all(
      lists.map(async ([title, verb, field, columns]) =>
        section(title, await paged(view, verb, { [field]: name }, columns)),
      ),
    ),
    await history(view, isPath ? { text: JSON.stringify(name) } : { of: [`${kind}:${name}`, ...jobs] }),
  ];
}

/** @param {View} view */
export async function list(view) {
  const { name: kind, query } = view.route;
  const { list: [verb, columns] = ["", ""], states } = KINDS[kind] ?? {};
  const filter = { state: query.state, queue: query.queue, pipeline: query.pipeline };
  const tab = (/** @type {string} */ href, /** @type {string} */ text, /** @type {boolean} */ isOpen) =>
    h("a", { href, "aria-current": isOpen && "page" }, text);
  const kinds = Object.keys(KINDS)
    .filter((one) => KINDS[one]?.list)
    .map((one) => tab(view.href("list", one), `${capital(one)}s`, one === kind));
  const filters = [undefined, ...(states?.split(" ") ?? [])].map((state) =>
    tab(view.href("list", kind, { ...filter, state }), state ?? "all", state === query.state),
  );
  return [
    h("h1", {}, `${capital(kind)}s`),
    h("nav", { "aria-label": "Kinds" }, kinds),
    verb &&
      section(
        query.queue ?? query.pipeline ?? "In this space",
        states && h("nav", { "aria-label": "States" }, filters),
        await paged(view, verb, filter, columns),
      ),
  ];
}

/** @param {View} view */
export async function search(view) {
  const text = view.route.name;
  /** Whether a text within a value has the words. @param {unknown} own @returns {boolean} */
  const has = (own) =>
    own instanceof Object
      ? Object.values(own).some(has)
      : typeof own === "string" && own.toLowerCase().includes(text.toLowerCase());
  const exact = (await why(view, text)).map(({ kind, name, because }) =>
    h("li", {}, link(view, kind, name, `${capital(kind)} ${name}`), `: ${textOf(because[0])}`),
  );
  /** @param {string} kind @param {Row[]} rows @param {string} columns */
  const matches = (kind, rows, columns) => {
    // Only in payloads do numbers count: every row has times and counters.
    const found = rows.filter((row) => has([row, [row.body, row.value, row.result].map((own) => JSON.stringify(own))]));
    const isCut = rows.length >= SEARCHED * 1000;
    return (
      (found.length > 0 || isCut) &&
      section(
        `${capital(kind)}s (${found.length})`,
        records(view, found.slice(-PAGE), columns),
        found.length > PAGE && note(`These are the last ${PAGE}.`),
        isCut && note(`Only the first ${rows.length} were searched.`),
      )
    );
  };
  const lists = await Promise.all(
    Object.entries(KINDS).map(
      async ([kind, { list }]) => list && matches(kind, await view.all(list[0], {}, SEARCHED), list[1]),
    ),
  );
  const boxes = (await view.all("mail/boxes")).filter(({ sent }) => sent).slice(0, 200);
  const mail = await Promise.all(
    boxes.map(async ({ agent }) => (await view.all("mail/history", { agent }, 1)).filter(({ to }) => to === agent)),
  );
  const found = [
    exact.length > 0 && section("With this name or number", h("ul", {}, exact)),
    ...lists,
    matches("message", mail.flat(), "message from to sent body"),
  ];
  return [
    h("h1", {}, `Search for ${text}`),
    found.some(Boolean) ? found : note("Nothing has this number, name or text."),
    await history(view, { text }, "Events"),
  ];
}
