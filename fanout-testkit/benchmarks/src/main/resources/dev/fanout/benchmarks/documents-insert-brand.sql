-- Inserts a brand with products of two tags each. Parameters: 1 brand, 2 first product, 3 last product
with b as (insert into brand values (?, 'brand') returning id),
     p as (insert into product
           select n, b.id, 'product ' || n, repeat(md5(n::text), 12), 100, 100
             from b, generate_series(?::bigint, ?::bigint) n
           returning id)
insert into product_tag select p.id, 'tag ' || (p.id + t) % 100 from p, generate_series(1, 2) t
