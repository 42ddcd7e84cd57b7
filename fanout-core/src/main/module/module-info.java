// SPDX-License-Identifier: Apache-2.0

/**
 * The API and the engine. The {@code internal} packages are no API; they are exported because the store and the testkit use
 * them, and build tools put the testkit on the class path, which a qualified export cannot name.
 */
open module dev.fanout.core {
    requires org.slf4j;
    requires tools.jackson.core;
    requires tools.jackson.databind;
    requires static com.fasterxml.jackson.databind;
    requires static org.jspecify;

    exports dev.fanout;
    exports dev.fanout.internal.admin;
    exports dev.fanout.internal.append;
    exports dev.fanout.internal.audit;
    exports dev.fanout.internal.await;
    exports dev.fanout.internal.bridge;
    exports dev.fanout.internal.call;
    exports dev.fanout.internal.cluster;
    exports dev.fanout.internal.consumer;
    exports dev.fanout.internal.cursor;
    exports dev.fanout.internal.delivery;
    exports dev.fanout.internal.dispatch;
    exports dev.fanout.internal.engine;
    exports dev.fanout.internal.error;
    exports dev.fanout.internal.failure;
    exports dev.fanout.internal.handler;
    exports dev.fanout.internal.json;
    exports dev.fanout.internal.lag;
    exports dev.fanout.internal.log;
    exports dev.fanout.internal.ownership;
    exports dev.fanout.internal.plan;
    exports dev.fanout.internal.problem;
    exports dev.fanout.internal.queue;
    exports dev.fanout.internal.ratelimit;
    exports dev.fanout.internal.rebuild;
    exports dev.fanout.internal.relay;
    exports dev.fanout.internal.retention;
    exports dev.fanout.internal.runtime;
    exports dev.fanout.internal.schedule;
    exports dev.fanout.internal.store;
    exports dev.fanout.internal.storecheck;
    exports dev.fanout.internal.subscription;
    exports dev.fanout.internal.text;
    exports dev.fanout.internal.timer;
    exports dev.fanout.internal.topology;
    exports dev.fanout.internal.upcast;

    uses dev.fanout.internal.schedule.ScheduleClock;
}
