// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import dev.fanout.testkit.TestDatabase;
import java.util.Map;

/** A schema with one-to-many, many-to-many and two-hop joins, and its documents. */
final class Shop {

    static final String VIEW = """
            create or replace view product_search as
            select p.id, jsonb_build_object('name', p.name, 'brand', b.name, 'maker', m.name,
                       'tags', (select jsonb_agg(t.name order by t.id) from product_tag pt join tag t on t.id = pt.tag_id
                                 where pt.product_id = p.id),
                       'stars', (select sum(r.stars) from review r where r.product_id = p.id)) as document
              from product p
              left join brand b on b.id = p.brand_id
              left join maker m on m.id = b.maker_id
             where p.listed
            """;

    private Shop() {}

    static void create(TestDatabase database, int products) {
        database.execute("""
                create table maker (id int primary key, name text);
                create table brand (id int primary key, name text, maker_id int references maker on delete set null on update cascade);
                create table product (id bigint primary key, name text, listed boolean not null default true, views int default 0,
                                      brand_id int references brand on delete cascade on update cascade);
                create table tag (id int primary key, name text);
                create table product_tag (product_id bigint references product on delete cascade on update cascade,
                                          tag_id int references tag on delete cascade, primary key (product_id, tag_id));
                create table review (id int, stars int, product_id bigint references product on delete cascade on update cascade)
                    partition by hash (id);
                create table review_0 partition of review for values with (modulus 2, remainder 0);
                create table review_1 partition of review for values with (modulus 2, remainder 1);
                create index on brand (maker_id);
                create index on product (brand_id);
                create index product_tag_tag on product_tag (tag_id);
                create index on review (product_id);
                insert into maker select i, 'maker ' || i from generate_series(1, 3) i;
                insert into brand select i, 'brand ' || i, i %% 3 + 1 from generate_series(1, 10) i;
                insert into product (id, name, brand_id) select i, 'product ' || i, i %% 10 + 1 from generate_series(1, %d) i;
                insert into tag select i, 'tag ' || i from generate_series(1, 10) i;
                insert into product_tag select id, id %% 7 + 1 from product;
                insert into review select id, id %% 5, id from product;
                """.formatted(products));
        database.execute(VIEW);
    }

    /** The sweep is off, because its repair would hide a missed change. */
    static Documents documents() {
        return swept().sweepBudget(0);
    }

    static Documents swept() {
        return tables(Documents.of("product").view("product_search"));
    }

    static Documents tables(Documents documents) {
        return watch(documents).installTriggers();
    }

    static Documents watch(Documents documents) {
        return documents
                .table("product", "id")
                .table("product_tag", "product_id")
                .table("review", "product_id")
                .table("tag", "id", "select product_id from product_tag where tag_id = any(?)")
                .table("brand", "id", "select id from product where brand_id = any(?)")
                .table(
                        "maker",
                        "id",
                        "select p.id from product p join brand b on b.id = p.brand_id where b.maker_id = any(?)");
    }

    static Map<String, String> expected(TestDatabase database) {
        return Node.rows(database, "select id, document from product_search");
    }
}
