-- Makes a statement fail if a policy applies to it.
set local row_security = off
