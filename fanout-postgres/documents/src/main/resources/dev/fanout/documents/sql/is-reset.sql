-- Returns whether a test has reset fanout since the definition's last check. Its cleaner may have dropped the triggers' schema.
-- Parameters: 1 definition
select exists (select from ${schema}.incarnation where cause = 'emptied')
       and not exists (select from ${schema}.document_source where definition = ?)
