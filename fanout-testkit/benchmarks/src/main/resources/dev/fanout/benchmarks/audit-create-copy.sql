-- The audited store: a table with the documents of the view.
create table product_copy as select id, document from product_search order by id;
alter table product_copy add primary key (id)
