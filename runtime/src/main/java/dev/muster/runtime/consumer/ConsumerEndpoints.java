package dev.muster.runtime.consumer;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.admin.AdminRequestException;
import dev.muster.runtime.admin.QueryParameters;
import dev.muster.runtime.web.WebRequest;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Implements the admin routes that show and control consumers. The shares of a consumer are entities, so this node
 * reaches them directly instead of querying the members. Calls block.
 */
final class ConsumerEndpoints {
    private static final Logger LOG = OneLineLogger.of(ConsumerEndpoints.class);
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(3);

    private final Consumers consumers;

    record ConsumerList(List<ConsumerRow> rows) {}

    /**
     * One consumer.
     *
     * @param missingShares the shares that did not reply, and that the other components therefore omit
     */
    record ConsumerRow(
            String name,
            String type,
            boolean paused,
            long lagMillis,
            List<FailureRow> failures,
            List<SkipRow> skipped,
            List<Integer> missingShares) {}

    /** A stalled share. The id, the sequence number and the event are null if no event caused the failure. */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record FailureRow(
            int share,
            @Nullable String id,
            @Nullable Long sequenceNr,
            @Nullable String event,
            String since,
            int attempts,
            String reason) {}

    record SkipRow(String id, long sequenceNr, String event, String at, String reason) {}

    record ControlResult(String name, boolean paused) {}

    record SkipResult(String name, String id, long sequenceNr, boolean alreadySkipped) {}

    ConsumerEndpoints(Consumers consumers) {
        this.consumers = consumers;
    }

    ConsumerList listConsumers(WebRequest request) {

        List<String> names = request.query("name").isPresent() ? List.of(requireName(request)) : consumers.names();
        List<CompletionStage<ConsumerOverview>> queries = names.stream()
                .map(consumers::requireConsumer)
                .map(consumer -> ConsumerOverview.query(consumer, consumer.collectAvailableReports(QUERY_TIMEOUT)))
                .toList();
        return new ConsumerList(queries.stream()
                .map(query -> toRow(query.toCompletableFuture().join()))
                .toList());
    }

    ControlResult pause(WebRequest request) {
        return new ControlResult(control(request, "pause", EventConsumer::pause), true);
    }

    ControlResult resume(WebRequest request) {
        return new ControlResult(control(request, "resume", EventConsumer::resume), false);
    }

    ControlResult reset(WebRequest request) {
        return new ControlResult(control(request, "reset", EventConsumer::reset), true);
    }

    /** The share that stores the skip logs it, so that skips through the Java API are logged too. */
    SkipResult skip(WebRequest request) {
        String name = requireName(request);
        String id = QueryParameters.requireString(request, "id");
        String number = QueryParameters.requireString(request, "sequenceNr");
        if (!number.matches("[1-9][0-9]{0,17}")) {
            throw new IllegalArgumentException("sequenceNr must be a positive integer, was " + number);
        }
        long sequenceNr = Long.parseLong(number);
        boolean isNew = await("skip", name, consumers.getConsumer(name).skip(id, sequenceNr));
        return new SkipResult(name, id, sequenceNr, !isNew);
    }

    /** Logs before it acts, because a command that fails may still have reached some of the shares. */
    private String control(WebRequest request, String action, Function<EventConsumer, CompletionStage<Void>> command) {
        String name = requireName(request);
        LOG.info("An operator requested a {} of the consumer [{}]", action, name);
        await(action, name, command.apply(consumers.getConsumer(name)).thenApply(done -> true));
        return name;
    }

    private String requireName(WebRequest request) {
        return QueryParameters.requireName(request, "consumer", consumers.names());
    }

    private static boolean await(String action, String name, CompletionStage<Boolean> stage) {
        return AdminRequestException.await("the " + action + " of the consumer [" + name + "]", stage);
    }

    private static ConsumerRow toRow(ConsumerOverview overview) {
        return new ConsumerRow(
                overview.name(),
                overview.entityType(),
                overview.isPaused(),
                overview.lag().toMillis(),
                overview.stalled().stream().map(ConsumerEndpoints::toFailureRow).toList(),
                overview.skipped().stream().map(ConsumerEndpoints::toSkipRow).toList(),
                overview.missingShares());
    }

    private static FailureRow toFailureRow(StalledShare stalled) {
        return new FailureRow(
                stalled.share(),
                stalled.event().map(EventRef::entityId).orElse(null),
                stalled.event().map(EventRef::sequenceNr).orElse(null),
                stalled.event().map(EventRef::name).orElse(null),
                formatTime(stalled.since()),
                stalled.attempts(),
                stalled.reason());
    }

    private static SkipRow toSkipRow(SkippedEvent skipped) {
        EventRef event = skipped.event();
        return new SkipRow(
                event.entityId(), event.sequenceNr(), event.name(), formatTime(skipped.skippedAt()), skipped.reason());
    }

    private static String formatTime(Instant time) {
        return time.truncatedTo(ChronoUnit.SECONDS).toString();
    }
}
