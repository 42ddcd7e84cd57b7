-- Reads a number that changes with any stored rate, and with the set of attached children that have one; 0 if there is none.
-- Parameters: none
-- Reads: rate_limit, attachment (small) · Locks: nothing
${include:rate-limit-stamp}
