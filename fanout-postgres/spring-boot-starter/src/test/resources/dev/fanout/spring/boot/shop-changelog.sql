--liquibase formatted sql

--changeset shop:1
create table product (id int primary key, name text);
create view product_document as select id, name from product;
grant select on product, product_document to liquibase_shop;
select events.emit('order', '7', 'order.imported');
