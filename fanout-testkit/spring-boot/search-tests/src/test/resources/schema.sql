create table if not exists product (id bigint primary key, name text, brand text, colour text, created_at timestamptz);
create or replace view product_document as select id, name, brand, created_at from product;
