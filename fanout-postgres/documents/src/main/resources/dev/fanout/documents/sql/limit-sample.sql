-- Keeps the search for duplicate ids from delaying the start.
set local statement_timeout = '5s'
