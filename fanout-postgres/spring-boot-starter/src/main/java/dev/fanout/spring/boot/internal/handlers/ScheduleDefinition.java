// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.FanoutBuilder;
import dev.fanout.HistoryPolicy;
import dev.fanout.StreamSpec;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.Schedules;
import dev.fanout.spring.boot.FanoutScheduled;
import java.lang.reflect.Method;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.StringUtils;

/** A checked {@link FanoutScheduled} method. */
record ScheduleDefinition(DeclaredBean bean, InvocableMethod method, String name, CronTimes times, Duration lease) {

    static List<ScheduleDefinition> all(List<DeclaredBean> beans) {
        TreeMap<String, ScheduleDefinition> byName = new TreeMap<>();
        for (DeclaredBean bean : beans) {
            for (Method method : EventRoutes.annotated(bean, FanoutScheduled.class)) {
                ScheduleDefinition schedule = of(bean, method);
                ScheduleDefinition other = byName.put(schedule.name, schedule);
                if (other != null) {
                    throw bean.refused(
                            method, other.bean + " also has a schedule '" + other.name + "'; give each its own name");
                }
            }
        }
        return List.copyOf(byName.values());
    }

    private static ScheduleDefinition of(DeclaredBean bean, Method method) {
        var given = Objects.requireNonNull(AnnotatedElementUtils.findMergedAnnotation(method, FanoutScheduled.class));
        ZoneId zone = bean.attribute("zone", given.zone(), ScheduleDefinition::zone);
        Duration lease = bean.attribute(
                "lease",
                given.lease(),
                text -> ConsumerSpec.checkLease(DeclaredBean.duration(bean.toString(), "lease", text)));
        return new ScheduleDefinition(
                bean,
                InvocableMethod.scheduled(bean, method),
                bean.attribute("name", given.name(), ChildSpec::named).name(),
                bean.attribute("cron", given.cron(), text -> CronTimes.parse(text, zone)),
                lease);
    }

    private static ZoneId zone(String text) {
        return text.isEmpty()
                ? ZoneId.systemDefault()
                : StringUtils.parseTimeZoneString(text).toZoneId();
    }

    /** MUST follow the step that selects the default streams, which would take this stream for one of the application's. */
    static void declareQueue(FanoutBuilder<?> builder) {
        StreamSpec stream = StreamSpec.named(Schedules.QUEUE)
                .entities(Schedules.ENTITY)
                .retention(Duration.ofDays(1))
                .history(HistoryPolicy.window(Duration.ofDays(7)));
        EngineAccess.of(builder).beforeBuild((streams, _) -> streams.put(stream.name(), stream));
        // A retry schedule would requeue a run that has died of expired leases, and let it kill processes without end.
        builder.child(Schedules.QUEUE, child -> child.of(stream.name()).queue().inheritRetrySchedule(false));
    }
}
