// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.life;

import java.util.List;

/** Migrations after which the query and the writers' statements stay valid. Each can run once, in any order. */
final class Migrations {

    static final List<String> ALL = List.of(
            // Values change although no trigger fires.
            "alter table product alter price type bigint using price * 100",
            "alter table product alter price type numeric(14, 3)",
            "alter table brand alter name type text using name || ' inc'",
            "alter table stock alter amount type bigint using amount + 1",
            "alter table stock drop amount, add amount int default 9",
            "alter table product drop grams, add grams int generated always as (weight * 500) stored",
            "alter type condition rename value 'new' to 'mint'",
            "alter type dimensions rename attribute width to breadth",
            "alter type dimensions add attribute depth int",
            "create or replace view rating as select product_id, sum(stars * 2) as stars from review group by product_id",
            "create or replace function label(text) returns text language sql immutable return initcap($1)",
            """
            alter table stock add amount_new int default 2; alter table stock rename amount to amount_old;
            alter table stock rename amount_new to amount
            """,
            "alter table brand disable trigger user; update brand set name = name || '!'; alter table brand enable trigger user",
            // Types change under the plans that open connections have cached.
            "alter table product alter id type bigint",
            "alter table brand alter id type bigint",
            "alter table stock alter product_id type bigint",
            "alter table brand alter name type varchar(200) collate \"C\"",
            """
            drop view rating; alter table review alter stars type smallint, alter product_id type bigint;
            create view rating as select product_id, sum(stars) as stars from review group by product_id
            """,
            // Rows come and go with their tables.
            "alter table review detach partition review_archive",
            "truncate review_archive",
            """
            create table review_import (like review);
            insert into review_import (id, product_id, stars) select -200 + i, i, 1 from generate_series(0, 40) i;
            alter table review attach partition review_import for values from (-200) to (-100)
            """,
            """
            lock brand; create table brand_new (like brand including all);
            insert into brand_new (id, name) select id, name || ' copy' from brand;
            alter table brand rename to brand_old; alter table brand_new rename to brand
            """,
            """
            drop table stock; create table stock (id int primary key, product_id int, amount int);
            insert into stock select i, i, 6 from generate_series(0, 79) i
            """,
            Migrations.RELOAD_STOCK,
            // No document changes.
            "alter table product add token uuid default gen_random_uuid()",
            "alter table review add body json",
            "alter type condition add value 'refurbished' before 'used'",
            "cluster product using product_pkey");

    static final String RELOAD_STOCK =
            "truncate stock; insert into stock (id, product_id, amount) select i, i, 8 from generate_series(0, 79) i";

    private Migrations() {}
}
