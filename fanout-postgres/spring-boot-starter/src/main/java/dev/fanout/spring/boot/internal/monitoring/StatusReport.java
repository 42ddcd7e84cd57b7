// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.monitoring;

import dev.fanout.Audits;
import dev.fanout.Fanout;
import dev.fanout.Status;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.problem.PartitionSums;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Renders a status as maps, strings and numbers, which JMX and both Jackson versions present alike. */
final class StatusReport {

    private final Status status;
    private final List<Status.Problem> problems;

    StatusReport(Fanout<?> fanout) {
        this.status = EngineAccess.lag(fanout);
        this.problems = fanout.inspect().problems(status);
    }

    boolean isStuck() {
        return status.isStuck();
    }

    /** Returns one entry for the outbox and one per child. */
    Map<String, Object> summary() {
        Map<String, Object> report = new LinkedHashMap<>();
        report.put(
                "healthy",
                status.isHealthy()
                        && problems.stream().noneMatch(problem -> problem.severity() == Status.Severity.ERROR));
        report.put(
                "severity",
                problems.isEmpty() ? "OK" : problems.getFirst().severity().name());
        report.put("problems", problems.stream().map(StatusReport::problem).toList());
        report.put("listenDown", status.deaf());
        report.put(
                "outbox",
                lag(PartitionSums.total(
                        status.lanes().stream().map(Status.Lane::lag).toList())));
        Map<String, Object> children = new LinkedHashMap<>();
        partitionsByChild().forEach((name, partitions) -> children.put(name, child(partitions)));
        report.put("children", children);
        return report;
    }

    /** Returns the summary with each lane, partition and audit. */
    Map<String, Object> full(List<Audits.Summary> audits) {
        Set<String> declared =
                status.children().stream().map(Status.Child::child).collect(Collectors.toSet());
        Map<String, Object> children = new LinkedHashMap<>();
        partitionsByChild().forEach((name, partitions) -> {
            Map<String, Object> child = child(partitions);
            child.put("declaredHere", declared.contains(name));
            child.put(
                    "partitions",
                    partitions.stream().map(StatusReport::partition).toList());
            children.put(name, child);
        });
        Map<String, Object> report = summary();
        report.put("children", children);
        report.put("lanes", status.lanes().stream().map(StatusReport::lane).toList());
        Map<String, Object> byName = new LinkedHashMap<>();
        audits.forEach(audit -> byName.put(audit.name(), audit(audit)));
        report.put("audits", byName);
        return report;
    }

    private static Map<String, Object> audit(Audits.Summary audit) {
        Map<String, Object> report = new LinkedHashMap<>();
        report.put("state", audit.state().name());
        report.put("shadow", audit.shadow());
        report.put("missing", audit.missing());
        report.put("different", audit.different());
        report.put("excess", audit.excess());
        report.put("repaired", audit.repaired());
        report.put("passAgeSeconds", audit.age().toMillis() / 1000.0);
        audit.lastPass().ifPresent(pass -> report.put("lastPass", pass(pass)));
        audit.error().ifPresent(error -> report.put("error", error));
        return report;
    }

    private static Map<String, Object> pass(Audits.Pass pass) {
        Map<String, Object> report = new LinkedHashMap<>();
        report.put("completedAt", pass.completedAt().toString());
        report.put("checked", pass.checked());
        report.put("skipped", pass.skipped());
        return report;
    }

    private Map<String, List<Status.Child>> partitionsByChild() {
        return status.allChildren().stream()
                .sorted(Comparator.comparingInt(Status.Child::partition))
                .collect(Collectors.groupingBy(Status.Child::child, TreeMap::new, Collectors.toList()));
    }

    private static Map<String, Object> problem(Status.Problem problem) {
        Map<String, Object> report = new LinkedHashMap<>();
        report.put("kind", problem.kind());
        report.put("subject", problem.subject());
        report.put("severity", problem.severity().name());
        report.put("summary", problem.summary());
        report.put("cause", problem.cause());
        report.put("remedy", problem.remedy());
        return report;
    }

    private static Map<String, Object> lane(Status.Lane lane) {
        Map<String, Object> report = new LinkedHashMap<>();
        report.put("lane", lane.lane());
        report.putAll(lag(lane.lag()));
        return report;
    }

    private static Map<String, Object> child(List<Status.Child> partitions) {
        PartitionSums child = () -> partitions;
        Map<String, Object> report = lag(child.lag());
        report.put("parked", child.sum(Status.Child::parked));
        report.put("lost", child.sum(Status.Child::lost));
        report.put("needsRebuild", partitions.stream().anyMatch(Status.Child::needsRebuild));
        child.lastFailure().ifPresent(failure -> report.put("lastFailure", failure(failure)));
        return report;
    }

    private static Map<String, Object> partition(Status.Child partition) {
        Map<String, Object> report = new LinkedHashMap<>();
        report.put("partition", partition.partition());
        report.put("head", partition.head());
        report.put("position", partition.position());
        report.put("applied", partition.applied());
        report.put("gated", partition.gated());
        report.put("skipped", partition.skipped());
        report.put("filtered", partition.filtered());
        report.put("discarded", partition.discarded());
        report.putAll(child(List.of(partition)));
        return report;
    }

    private static Map<String, Object> lag(Status.Lag lag) {
        Map<String, Object> report = new LinkedHashMap<>();
        report.put("state", lag.state().name());
        report.put("lag", lag.events());
        report.put("lagSeconds", lag.age().toMillis() / 1000.0);
        return report;
    }

    private static Map<String, Object> failure(Status.Failure failure) {
        Map<String, Object> report = new LinkedHashMap<>();
        report.put("at", failure.at().toString());
        report.put("cause", failure.cause().lines().findFirst().orElse(""));
        return report;
    }
}
