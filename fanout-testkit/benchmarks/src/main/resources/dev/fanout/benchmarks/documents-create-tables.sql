-- The tables and the view of the documents. plain_product is a twin of product that gets no triggers.
create table brand (id int primary key, name text not null);
create table product (id bigint primary key, brand_id int not null references brand, name text not null,
                      description text not null, price int not null, stock int not null);
create table plain_product (id bigint primary key, brand_id int not null references brand, name text not null,
                            description text not null, price int not null, stock int not null);
create table product_tag (product_id bigint not null, tag text not null, primary key (product_id, tag));
create index on product (brand_id);
create index on plain_product (brand_id);
create view product_search as
select p.id, jsonb_build_object('name', p.name, 'description', p.description, 'price', p.price, 'brand', b.name,
           'tags', (select jsonb_agg(t.tag order by t.tag) from product_tag t where t.product_id = p.id)) as document
  from product p join brand b on b.id = p.brand_id
