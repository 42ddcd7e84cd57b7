// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.job;

import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.internal.schedule.Schedule;
import dev.fanout.spring.boot.FanoutScheduled;
import dev.fanout.spring.boot.internal.append.JobTransaction;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.bean.EventRoutes;
import dev.fanout.spring.boot.internal.handlers.bean.InvocableMethod;
import java.lang.reflect.Method;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.StringUtils;

/** A checked {@link FanoutScheduled} method. */
public record ScheduleDefinition(
        DeclaredBean bean, InvocableMethod method, String name, CronTimes times, Duration lease) {

    public static List<ScheduleDefinition> all(List<DeclaredBean> beans) {
        TreeMap<String, ScheduleDefinition> byName = new TreeMap<>();
        for (DeclaredBean bean : beans) {
            for (Method method : EventRoutes.annotated(bean, FanoutScheduled.class)) {
                ScheduleDefinition schedule = of(bean, method);
                ScheduleDefinition other = byName.put(schedule.name, schedule);
                if (other != null) {
                    throw bean.refused(
                            method, other.bean + " also has a schedule '" + other.name + "'", "give each its own name");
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

    /** Obtains the bean. */
    public Schedule resolve() {
        Object target = bean.instance();
        InvocableMethod invocable = method.invocableOn(bean, target);
        JobTransaction transaction = new JobTransaction(bean.factory());
        return new Schedule(
                name,
                times.cron() != null,
                times::next,
                lease,
                dueAt -> transaction.run(() -> {
                    invocable.run(target, dueAt);
                    return dueAt;
                }));
    }
}
