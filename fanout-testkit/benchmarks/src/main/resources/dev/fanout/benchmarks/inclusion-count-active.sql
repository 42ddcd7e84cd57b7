-- Counts the streams whose inclusions are in effect.
select count(*) from fanout.stream where included <> '{}'
