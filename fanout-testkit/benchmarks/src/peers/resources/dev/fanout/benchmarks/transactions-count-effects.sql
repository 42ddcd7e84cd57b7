-- Counts the committed calls from an event on.
select count(*) from effect where event >= ?
