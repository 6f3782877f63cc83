// Compares two texts line by line.
const PAIRS_MAX = 4e6;

// Returns a mark and a text for each line. The mark is "-" if only `before` has the line, "+" if only `after` has it, and else " ".
export function lineDifference(before, after) {
  const [a, b] = [before.split("\n"), after.split("\n")];
  const [head, tail] = [[], []];
  const isSame = (one, other) => one.replace(/,$/, "") === other.replace(/,$/, "");
  while (head.length < Math.min(a.length, b.length) && isSame(a[head.length], b[head.length])) head.push([" ", b[head.length]]);
  for (const lines of [a, b]) lines.splice(0, head.length);
  for (; a.length > 0 && b.length > 0 && isSame(a.at(-1), b.at(-1)); a.pop()) tail.push([" ", b.pop()]);
  // The length of the longest common subsequence from each pair of lines on. Without it, everything between counts as replaced.
  const width = b.length + 1;
  const common = new Uint16Array(a.length * b.length > PAIRS_MAX ? 0 : (a.length + 1) * width);
  const at = (i, j) => common[i * width + j] ?? 0;
  for (let i = a.length - 1; i >= 0 && common.length > 0; --i) {
    for (let j = b.length - 1; j >= 0; --j) common[i * width + j] = a[i] === b[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
  }
  for (let [i, j] = [0, 0]; i < a.length || j < b.length;) {
    const mark = a[i] === b[j] ? " " : j === b.length || (i < a.length && at(i + 1, j) >= at(i, j + 1)) ? "-" : "+";
    head.push([mark, mark === "-" ? a[i] : b[j]]);
    if (mark !== "+") ++i;
    if (mark !== "-") ++j;
  }
  return head.concat(tail.reverse());
}
