// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.audit;

import java.util.List;

/** A column type, a value as JSON and as an SQL literal, and a literal that is close to it but differs. */
record TypedValue(String type, String json, String same, String other) {

    static final String TYPES =
            "create type mood as enum ('glad', 'sad'); create domain price as numeric(8, 2); create domain moments as timestamptz(3)[]";

    static final List<TypedValue> ALL = """
            timestamptz | "2020-01-01T10:00:00Z" | 2020-01-01 12:00+02 | 2020-01-01 10:00+02
            timestamptz | "2020-01-01T10:00:00.123456789+05:30" | 2020-01-01 04:30:00.123457Z | 2020-01-01 04:30:00.123458Z
            timestamptz(0) | "2020-01-01T10:00:00.600Z" | 2020-01-01 10:00:01Z | 2020-01-01 10:00:02Z
            timestamp(3) | "2020-01-01T10:00" | 2020-01-01 10:00 | 2020-01-01 09:59:59.999
            date | "2020-02-29" | 2020-02-29 | 2020-03-01
            time | "10:15" | 10:15:00 | 10:15:00.000001
            timetz | "10:15+02:00" | 10:15+02 | 10:15+03
            interval | "PT26H3M0.5S" | 1 day 02:03:00.5 | 1 day 02:03:00
            interval(0) | "P1Y2M-3DT-4.2S" | 14 mons -3 days -4 seconds | 14 mons -3 days +4 seconds
            numeric(6, 2) | 1.005 | 1.01 | 1.00
            numeric | "1.50" | 1.5 | 1.51
            bigint | 9007199254740993 | 9007199254740993 | 9007199254740992
            real | 0.10000000149011612 | 0.1 | 0.10000001
            float8 | 1e-7 | 0.0000001 | NaN
            uuid | "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11" | a0eebc999c0b4ef8bb6d6bb9bd380a11 | b0eebc999c0b4ef8bb6d6bb9bd380a11
            boolean | "true" | t | f
            char(5) | "ab" | ab | Ab
            mood | "glad" | glad | sad
            bytea | "AQL/" | \\x0102ff | \\x0102
            inet | "192.0.2.1/32" | 192.0.2.1 | 192.0.2.1/24
            price[] | [[1.999, null]] | {{2, null}} | {{null, 2}}
            moments | ["2020-01-01T10:00:00.1234Z"] | {2020-01-01 10:00:00.123Z} | {}
            json | {"b": 1.0, "a": null} | {"a": null, "b": 1} | {"b": 1}
            jsonb | {"at": "2020-01-01T10:00:00Z"} | {"at": "2020-01-01T10:00:00Z"} | {"at": "2020-01-01T10:00:00+00:00"}
            text | "2020-01-01T10:00:00Z" | 2020-01-01T10:00:00Z | 2020-01-01T10:00:00+00:00
            text | "1.0" | 1.0 | 1
            varchar(9) | 42 | 42 | 042
            """.lines()
            .map(line -> line.split(" \\| ", -1))
            .map(parts -> new TypedValue(parts[0], parts[1], parts[2], parts[3]))
            .toList();
}
