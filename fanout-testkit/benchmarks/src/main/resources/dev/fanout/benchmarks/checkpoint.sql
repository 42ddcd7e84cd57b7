-- Writes out what is dirty, so that the next measurement does not pay for it.
checkpoint
