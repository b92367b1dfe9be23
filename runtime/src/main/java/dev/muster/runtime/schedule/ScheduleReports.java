package dev.muster.runtime.schedule;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.feature.MetricList;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;

/** Logs and counts the occurrences that have not become a job on one node. Thread safe. */
final class ScheduleReports {
    private static final Logger LOG = OneLineLogger.of(Schedules.class);

    private final Map<String, Long> failedFunctions = new ConcurrentHashMap<>();
    private final Map<String, Long> finishedWorkflows = new ConcurrentHashMap<>();
    private final Map<String, Long> mergedRequests = new ConcurrentHashMap<>();
    private final Map<String, Long> failedRequests = new ConcurrentHashMap<>();
    private final Set<String> suspended = ConcurrentHashMap.newKeySet();

    /** Starts the counters of a schedule at zero, so that their first increase is visible. */
    void register(String schedule) {
        failedFunctions.put(schedule, 0L);
        finishedWorkflows.put(schedule, 0L);
        mergedRequests.put(schedule, 0L);
        failedRequests.put(schedule, 0L);
    }

    void onFunctionFailed(String schedule, Instant occurrence, Throwable cause) {
        failedFunctions.merge(schedule, 1L, Long::sum);
        String message = "Failed to compute the entity id or the request of the schedule [{}] for {}, so this node does"
                + " not send that occurrence. Fix the functions of its CronSchedule";
        LOG.warn(message, schedule, occurrence, cause);
    }

    /** Logs less and less often, because a schedule may do this every minute. */
    void onWorkflowFinished(String schedule, Instant occurrence, Schedule.Job<?> job) {
        long count = finishedWorkflows.merge(schedule, 1L, Long::sum);
        if (Long.bitCount(count) == 1) {
            LOG.warn(
                    "The schedule [{}] has started nothing for {}, because the workflow {} [{}] had already finished"
                            + " (occurrences so far: {}). Give each occurrence its own workflow id with"
                            + " schedule(CronSchedule.of(...))",
                    schedule,
                    occurrence,
                    job.type().getSimpleName(),
                    job.id(),
                    count);
        }
    }

    void onOccurrenceSkipped(String schedule, Instant occurrence) {
        LOG.warn(
                "The schedule [{}] skips its occurrence of {}, because its previous job has not finished. Only the latest occurrence waits for that job",
                schedule,
                occurrence);
    }

    void onOccurrencesMerged(String schedule) {
        mergedRequests.merge(schedule, 1L, Long::sum);
    }

    void onSuspended(String schedule, int requestCount) {
        if (suspended.add(schedule)) {
            LOG.warn(
                    "The schedule [{}] is no longer declared, so its {} unanswered requests are not sent. They stay in"
                            + " the store, and are sent if a node declares the schedule again. While any schedule is"
                            + " declared, muster ctl messages lists them and can discard them",
                    schedule,
                    requestCount);
        }
    }

    void onDeclared(String schedule) {
        suspended.remove(schedule);
    }

    void addMetrics(MetricList metrics) {
        metrics.add(
                "muster_schedule_function_failures_total",
                "Occurrences for which this node could not compute the entity id or the request.",
                "schedule",
                failedFunctions);
        metrics.add(
                "muster_schedule_finished_workflows_total",
                "Occurrences that started nothing, because their workflow had already finished.",
                "schedule",
                finishedWorkflows);
        metrics.add(
                "muster_schedule_merged_requests_total",
                "Requests that stood for several occurrences, after an outage or to avoid a backlog.",
                "schedule",
                mergedRequests);
        metrics.add(
                "muster_schedule_failed_requests_total",
                "Failed requests of a schedule without a backlog to an entity that stores nothing.",
                "schedule",
                failedRequests);
    }
}
