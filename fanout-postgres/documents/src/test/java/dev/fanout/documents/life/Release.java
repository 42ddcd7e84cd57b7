// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.life;

import dev.fanout.documents.Documents;

/** One version of the application's definition of documents. The short form declares no tables. */
record Release(Variant variant, String nameColumn, boolean shortForm) {

    static final Release FIRST = new Release(Variant.ORIGINAL, "name", false);

    enum Variant {
        ORIGINAL,
        ONE_MORE_COLUMN,
        ONE_TABLE_LESS,
        LOOKUP_IN_UPPER_CASE,
        /** Returns only a few documents. */
        WRONG_FILTER
    }

    Release with(Variant other) {
        return new Release(other, nameColumn, shortForm);
    }

    String query() {
        return """
                select p.id, jsonb_build_object('name', p.%s, 'brand', label(b.name), 'price', p.price, 'grams', p.grams,
                           'condition', p.condition, 'box', p.box, 'stars', r.stars, 'note', %s, 'stock', %s) as document
                  from product p left join brand b on b.id = p.brand_id left join rating r on r.product_id = p.id
                 where %s
                """.formatted(
                nameColumn,
                variant == Variant.ONE_MORE_COLUMN ? "p.note" : "null",
                variant == Variant.ONE_TABLE_LESS ? "null" : "(select sum(amount) from stock where product_id = p.id)",
                variant == Variant.WRONG_FILTER ? "p.id < 4" : "p.weight > 0");
    }

    Documents documents() {
        String select = variant == Variant.LOOKUP_IN_UPPER_CASE ? "SELECT" : "select";
        Documents documents = Documents.of("product")
                .query(query())
                .pageSize(60)
                .sweepBudget(0) // A repair would hide a missed change.
                .stream(stream -> stream.partitions(2));
        // The variant of the lookup needs declared tables, so it also tests a deploy between the two forms.
        if (shortForm && variant != Variant.LOOKUP_IN_UPPER_CASE) {
            return documents;
        }
        documents = documents
                .table("product", "id")
                .table("review", "product_id")
                .table("brand", "id", select + " id from product where brand_id = any(?)");
        return variant == Variant.ONE_TABLE_LESS ? documents : documents.table("stock", "product_id");
    }

    @Override
    public String toString() {
        return variant + " " + nameColumn + (shortForm ? " short" : " declared");
    }
}
