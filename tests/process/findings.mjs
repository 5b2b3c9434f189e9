// findings.mjs - reads the output of `doctor -o json`, for a test that expects certain findings and no others.

// A slow disk, many elections and a slow link. The tests beside this one can cause them, and `doctor` reports them for
// minutes afterwards.
const OF_A_BUSY_MACHINE = ['FL4006', 'FL4007', 'FL4016'];

// The codes of all other findings.
export const findingCodes = (json) =>
  JSON.parse(json).findings.map(({ code }) => code).filter((code) => !OF_A_BUSY_MACHINE.includes(code));
