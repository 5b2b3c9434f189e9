// text.js - reads a text file that somebody chose: UTF-8, with or without a byte-order mark, whose lines end in LF
// or CRLF. The program has the same rules (src/cli/common/text_file.h).

// Returns { text }, with LF at the ends of lines, or { error }, the key of a message in strings.js.
export function readText(bytes) {
  if (bytes.includes(0)) return { error: 'error.utf-16' };
  let text;
  try {
    text = new TextDecoder('utf-8', { fatal: true }).decode(bytes).replaceAll('\r\n', '\n');
  } catch {
    return { error: 'error.encoding' };
  }
  return text.includes('\r') ? { error: 'error.line-ends' } : { text };
}
