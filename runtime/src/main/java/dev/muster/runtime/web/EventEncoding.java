package dev.muster.runtime.web;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Update;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Converts the elements and the failure of a subscription to server-sent events. Thread safe.
 *
 * <p>All clients of a source must use the same instance. Otherwise each gets its own copy of a large event, and those
 * copies exhaust the memory for unsent responses.
 */
public final class EventEncoding {
    private static final Logger LOG = OneLineLogger.of(ServerSentEvents.class);

    /** Uses the stored form of values, and reveals nothing about failures. */
    static final EventEncoding DEFAULT = new EventEncoding(Json::of, EventEncoding::logAndDescribe);

    private final Function<Object, String> valueToJson;
    private final Function<Throwable, String> failureToJson;

    /** All subscribers on a node get the same objects, so each is encoded once. */
    private final WeakIdentityCache<ServerSentEvent> encodedElements;

    /** They also get the same exception, so each is logged once. */
    private final WeakIdentityCache<String> encodedFailures = new WeakIdentityCache<>();

    /** Creates an encoding from two functions that each return one line of JSON. */
    public EventEncoding(Function<Object, String> valueToJson, Function<Throwable, String> failureToJson) {
        this(valueToJson, failureToJson, new WeakIdentityCache<>());
    }

    private EventEncoding(
            Function<Object, String> valueToJson,
            Function<Throwable, String> failureToJson,
            WeakIdentityCache<ServerSentEvent> encodedElements) {
        this.valueToJson = valueToJson;
        this.failureToJson = failureToJson;
        this.encodedElements = encodedElements;
    }

    /** Returns an encoding that shares the encoded elements of this one, and describes failures differently. */
    public EventEncoding withFailuresAs(Function<Throwable, String> otherFailureToJson) {
        return new EventEncoding(valueToJson, otherFailureToJson, encodedElements);
    }

    /**
     * Returns the events for a watch in this encoding.
     *
     * @param isStillAllowed repeats the check that the client has passed, without blocking; null if there is none
     */
    public ServerSentEvents eventsOf(
            Flow.Publisher<?> watch, @Nullable Callable<CompletionStage<Boolean>> isStillAllowed) {
        ServerSentEvents events = new ServerSentEvents(watch, null, this);
        return isStillAllowed == null ? events : events.withPassedCheck(isStillAllowed::call);
    }

    ServerSentEvent encodeElement(Object element) {
        return encodedElements.get(element, this::toEvent);
    }

    String encodeFailure(Throwable failure) {
        return encodedFailures.get(failure, unused -> failureToJson.apply(failure));
    }

    private ServerSentEvent toEvent(Object element) {
        if (element == SharedSubscription.Renewal.DUE) {
            return new ServerSentEvent(null, "renew", "{}", Duration.ZERO);
        }
        if (!(element instanceof Update<?> update)) {
            return new ServerSentEvent(null, null, valueToJson.apply(element), null);
        }
        String id = update.position().toString();
        if (update instanceof Update.Item<?> item) {
            return new ServerSentEvent(id, null, valueToJson.apply(item.value()), null);
        }
        return update instanceof Update.Gap<?> gap
                ? new ServerSentEvent(id, "gap", reasonJson(gap.reason().name()), null)
                : new ServerSentEvent(id, "started", "{}", null);
    }

    static String reasonJson(String reason) {
        return "{\"reason\":\"" + reason + "\"}";
    }

    private static String logAndDescribe(Throwable failure) {
        if (failure instanceof RequestRejected rejected) {
            LOG.info("Ended a stream of server-sent events because its query was rejected: [{}]", failure.getMessage());
            return Json.writeObject(json -> {
                json.writeStringField("reason", "REJECTED");
                if (rejected.code().isPresent()) {
                    json.writeStringField("code", rejected.code().get());
                }
            });
        }
        LOG.warn("Ended a stream of server-sent events because its source failed", failure);
        return reasonJson("ERROR");
    }
}
