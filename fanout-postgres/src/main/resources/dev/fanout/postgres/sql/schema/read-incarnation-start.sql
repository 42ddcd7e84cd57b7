-- Reads when the current incarnation began, or an empty text. Its number can repeat after the tables were emptied.
-- Parameters: none
-- Reads: incarnation (small) · Locks: nothing · Index: none needed
select coalesce(extract(epoch from max(i.began_at))::text, '') from ${schema}.incarnation i
