-- Makes a session what it was when it began: no setting, lock or temporary table of one call is left for the next.
DISCARD ALL
