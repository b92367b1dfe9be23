package dev.muster.runtime.source;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.log.ThrowableText;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.admin.AdminRequestException;
import dev.muster.runtime.admin.QueryParameters;
import dev.muster.runtime.feature.MetricList;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.web.WebRequest;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.slf4j.Logger;

/** Shows sources in the admin routes, the status, the metrics and the console, and controls them. Calls block. */
final class SourceEndpoints {
    private static final Logger LOG = OneLineLogger.of(SourceEndpoints.class);
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(6);

    /** The status of the cluster has already waited for a silent member, and must not wait for it again. */
    private static final Duration SHORT_QUERY_TIMEOUT = Duration.ofSeconds(1);

    private final Sources sources;
    private final NodeThreads threads;

    record SourceList(List<SourceRow> rows) {}

    /** An entry in the cluster's status, which needs no token and therefore has no reasons. */
    record SourceProblem(String name, String problem) {}

    record ControlResult(String name, boolean paused) {}

    record SkipResult(String name, boolean skipped) {}

    /** @param offsets by partition, the offsets that repeat (positive) or are skipped (negative) */
    record ResetPreview(String name, Map<String, Long> offsets) {}

    SourceEndpoints(Sources sources, NodeThreads threads) {
        this.sources = sources;
        this.threads = threads;
    }

    void addTo(NodeHooks hooks) {
        hooks.metrics().add(this::addMetrics);
        hooks.adminReads().put("/muster/sources", this::listSources);
        hooks.adminReads().put("/muster/sources/reset-preview", this::previewReset);
        hooks.adminCommands().put("/muster/sources/pause", request -> control(request, "pause", Source::pause));
        hooks.adminCommands().put("/muster/sources/resume", request -> control(request, "resume", Source::resume));
        hooks.adminCommands().put("/muster/sources/reset", this::reset);
        hooks.adminCommands().put("/muster/sources/skip", this::skip);
        hooks.clusterProblems().put("sourceProblems", silent -> findProblems(silent.isEmpty()));
        hooks.consoleReports().put("sources", () -> SourcesReport.of(query(sources.names(), QUERY_TIMEOUT)));
    }

    private SourceList listSources(WebRequest request) {
        List<String> names = request.query("name").isPresent() ? List.of(requireName(request)) : sources.names();
        return new SourceList(query(names, QUERY_TIMEOUT));
    }

    private List<SourceProblem> findProblems(boolean haveAllMembersReplied) {
        return query(sources.names(), haveAllMembersReplied ? QUERY_TIMEOUT : SHORT_QUERY_TIMEOUT).stream()
                .flatMap(row -> row.problems().stream().map(problem -> new SourceProblem(row.name(), problem)))
                .toList();
    }

    private List<SourceRow> query(List<String> names, Duration timeout) {
        List<CompletionStage<SourceRow>> queries = names.stream()
                .<CompletionStage<SourceRow>>map(name -> threads.orTimeout(
                                sources.getSource(name).status().toCompletableFuture(), timeout)
                        .handle((status, failure) -> failure == null
                                ? SourceRow.of(name, status)
                                : SourceRow.unanswered(name, ThrowableText.describeUnwrapped(failure))))
                .toList();
        return queries.stream().map(query -> query.toCompletableFuture().join()).toList();
    }

    private ResetPreview previewReset(WebRequest request) {
        String name = requireName(request);
        return new ResetPreview(
                name, await("preview", name, sources.getSource(name).previewReset(requireStart(request))));
    }

    private ControlResult reset(WebRequest request) {
        Start start = requireStart(request);
        return control(request, "reset", source -> source.reset(start));
    }

    private SkipResult skip(WebRequest request) {
        String name = requireName(request);
        String partition = QueryParameters.requireString(request, "partition");
        String position = QueryParameters.requireString(request, "position");
        return new SkipResult(name, await("skip", name, sources.getSource(name).skip(partition, position)));
    }

    /** Logs before it acts, because a command that fails may still have reached some of the partitions. */
    private ControlResult control(WebRequest request, String action, Function<Source, CompletionStage<Void>> command) {
        String name = requireName(request);
        LOG.info("An operator requested a {} of the source [{}]", action, name);
        await(action, name, command.apply(sources.getSource(name)).thenApply(done -> true));
        return new ControlResult(name, !action.equals("resume"));
    }

    private static <T> T await(String action, String name, CompletionStage<T> stage) {
        return AdminRequestException.await("the " + action + " of the source [" + name + "]", stage);
    }

    private String requireName(WebRequest request) {
        return QueryParameters.requireName(request, "source", sources.names());
    }

    private static Start requireStart(WebRequest request) {
        String start = QueryParameters.requireString(request, "start");
        try {
            return switch (start) {
                case "earliest" -> Start.EARLIEST;
                case "latest" -> Start.LATEST;
                default -> Start.at(OffsetDateTime.parse(start).toInstant());
            };
        } catch (DateTimeParseException malformed) {
            throw new IllegalArgumentException(
                    "start must be earliest, latest or a time such as 2030-01-31T08:00:00Z, was " + start, malformed);
        }
    }

    private void addMetrics(MetricList metrics) {
        metrics.add(
                "muster_source_lag_offsets",
                "Offsets after the stored positions of a source's partitions on this node.",
                "source",
                bySource(name -> sumLocal(name, partition -> partition.lag().orElse(0L))));
        metrics.add(
                "muster_source_stalled_partitions",
                "Stalled partitions of a source on this node, plus one if it cannot find its partitions.",
                "source",
                bySource(name -> sumLocal(name, partition -> partition.stall().isPresent() ? 1 : 0)
                        + (sources.localFailure(name).isPresent() ? 1 : 0)));
        metrics.add(
                "muster_source_records_total",
                "Records that a source on this node has taken.",
                "source",
                bySource(name -> sources.counts(name).records()));
        metrics.add(
                "muster_source_failures_total",
                "Failed attempts of a source on this node to read or handle records.",
                "source",
                bySource(name -> sources.counts(name).failures()));
        metrics.add(
                "muster_source_dead_letters_total",
                "Dead letters of a source on this node.",
                "source",
                bySource(name -> sources.counts(name).deadLetters()));
        metrics.add(
                "muster_source_skips_total",
                "Failing records and lost ranges that a source on this node was told to skip.",
                "source",
                bySource(name -> sources.counts(name).skips()));
    }

    private long sumLocal(String name, ToLongFunction<PartitionStatus> value) {
        return sources.localPartitions(name).stream().mapToLong(value).sum();
    }

    private Map<String, Long> bySource(Function<String, Long> value) {
        return sources.names().stream().collect(Collectors.toMap(name -> name, value));
    }
}
