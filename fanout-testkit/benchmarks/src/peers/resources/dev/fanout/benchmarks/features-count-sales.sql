-- Counts the committed rows of the read model.
select count(*) from sale
