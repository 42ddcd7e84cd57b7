// SPDX-License-Identifier: Apache-2.0

/** The store on PostgreSQL. The {@code internal} packages are no API. */
open module dev.fanout.postgres {
    requires transitive dev.fanout.core;
    requires transitive java.sql;
    requires com.zaxxer.hikari;
    requires org.postgresql.jdbc;
    requires org.slf4j;
    requires tools.jackson.core;
    requires static flyway.core;
    requires static jakarta.persistence;
    requires static org.jspecify;
    requires static spring.core;
    requires static spring.jdbc;
    requires static spring.orm;
    requires static spring.tx;

    exports dev.fanout.jdbc.internal;
    exports dev.fanout.postgres;
    exports dev.fanout.postgres.flyway;
    exports dev.fanout.postgres.internal.append;
    exports dev.fanout.postgres.internal.audit;
    exports dev.fanout.postgres.internal.cluster;
    exports dev.fanout.postgres.internal.cursor;
    exports dev.fanout.postgres.internal.doctor;
    exports dev.fanout.postgres.internal.erasure;
    exports dev.fanout.postgres.internal.jdbc;
    exports dev.fanout.postgres.internal.log;
    exports dev.fanout.postgres.internal.notify;
    exports dev.fanout.postgres.internal.platform;
    exports dev.fanout.postgres.internal.queue;
    exports dev.fanout.postgres.internal.ratelimit;
    exports dev.fanout.postgres.internal.rebuild;
    exports dev.fanout.postgres.internal.schema;
    exports dev.fanout.postgres.internal.topology;
    exports dev.fanout.postgres.rollup;
    exports dev.fanout.postgres.rollup.internal;
    exports dev.fanout.spring;
}
