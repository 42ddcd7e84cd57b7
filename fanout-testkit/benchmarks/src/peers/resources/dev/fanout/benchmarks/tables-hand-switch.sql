-- Replaces the live table's rows with the copy's. Like fanout's switch, and unlike a rename, it blocks no reader and
-- keeps the table's views, grants and foreign keys.
lock table purchase in exclusive mode;
delete from purchase;
insert into purchase table purchase_copy
