-- Lets statements run although policies apply to them, until the transaction or savepoint ends.
set local row_security = on
