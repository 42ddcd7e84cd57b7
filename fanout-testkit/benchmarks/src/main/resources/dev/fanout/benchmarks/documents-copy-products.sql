-- Fills the table without triggers.
insert into plain_product select * from product order by id
