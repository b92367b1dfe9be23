package dev.muster.runtime.web;

import dev.muster.crdt.Presence;
import dev.muster.crdt.Replicated;
import dev.muster.entities.foundation.subscription.NamedPublisher;
import dev.muster.entities.foundation.subscription.PositionedFeed;
import dev.muster.membership.marker.Internal;
import dev.muster.sharding.Feed;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.Topic;
import dev.muster.sharding.Update;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A watch, the events of an entity, a topic, presence or a replicated value, as server-sent events for a browser. Return
 * it from a {@linkplain Routes#events(String, EventsHandler) route} or a Spring controller.
 *
 * <pre>{@code
 * ServerSentEvents.of(node.entity(Order.class, id).watch(new Order.GetStatus()))
 * ServerSentEvents.of(node.topic("courier/7", Position.class))
 * ServerSentEvents.joining(node.presence("room-1"), user, Map.of("device", "phone"))
 * ServerSentEvents.countOf(node.presence("room-1"))
 * }</pre>
 *
 * <p>A stream consists of these messages:
 *
 * <ul>
 *   <li>First, one without data that sets {@code retry} to a random time between 0.5 and 3 seconds, so that the
 *       browsers of a stopped node do not all reconnect at once.
 *   <li>An unnamed event for each reply, event or message. Its data is the value as JSON, with the names that Muster
 *       stores. A subtype of a sealed type has its name in the property {@code "@type"}.
 *   <li>For a feed, {@code started} with the data <code>{}</code> when it starts from now, and {@code gap} with data
 *       such as <code>{"reason":"OWNER_CHANGED"}</code> wherever items may be missing. The id of each event of a feed
 *       is its {@link FeedPosition}.
 *   <li>If the subscription fails, a final {@code failed} with the data <code>{"reason":"REJECTED"}</code> or <code>
 *       {"reason":"ERROR"}</code>. The details are only logged. Unless the page closes its {@code EventSource}, the
 *       browser tries again after 15 to 90 seconds.
 * </ul>
 *
 * <p>If the node stops or is overloaded, the stream just ends, so that the browser reconnects. A value that several
 * clients receive is encoded once, so a published value must never be modified. Instances are immutable, and can be
 * opened any number of times.
 */
public final class ServerSentEvents {
    /** Every feed answers this position with a gap, and continues from now. */
    private static final FeedPosition UNREACHED = new FeedPosition(0, Long.MAX_VALUE);

    private static final Duration MAX_PERIOD = Duration.ofDays(100);

    private final Flow.Publisher<?> source;
    private final @Nullable Feed<?> resumable;

    private final EventEncoding encoding;
    private final StreamAccess access;

    private ServerSentEvents(Flow.Publisher<?> source, @Nullable Feed<?> resumable) {
        this(source, resumable, EventEncoding.DEFAULT);
    }

    ServerSentEvents(Flow.Publisher<?> source, @Nullable Feed<?> resumable, EventEncoding encoding) {
        this(source, resumable, encoding, StreamAccess.UNDECLARED);
    }

    private ServerSentEvents(
            Flow.Publisher<?> source, @Nullable Feed<?> resumable, EventEncoding encoding, StreamAccess access) {
        this.access = access;
        this.encoding = encoding;
        this.source = Objects.requireNonNull(source, "the publisher must not be null");
        this.resumable = resumable;
    }

    /**
     * Returns the events for a watch, or for any other publisher of immutable values that Muster can encode. A client
     * that reconnects subscribes again, and so gets the current reply of a watch. The result of {@link Feed#after}
     * continues where the client was instead, but never before its own start. Any other publisher of updates cannot be
     * positioned, so its client gets {@code gap} unless the first update directly follows the last one that it saw.
     */
    public static ServerSentEvents of(Flow.Publisher<?> watch) {
        return new ServerSentEvents(watch, watch instanceof Feed<?> feed ? feed : null);
    }

    /** Returns the events for a feed. A new client starts from now, and one that reconnects continues where it was. */
    public static ServerSentEvents of(Feed<?> feed) {
        return new ServerSentEvents(feed, feed);
    }

    /**
     * Returns the events for a feed. A new client starts after {@code start}, such as {@link FeedPosition#START}, and
     * one that reconnects continues where it was.
     */
    public static ServerSentEvents of(Feed<?> feed, FeedPosition start) {
        return new ServerSentEvents(feed.after(start), feed);
    }

    /**
     * Returns events that keep a client present in a room while its stream is open, and send it the room's members.
     * Each event is the whole list, ordered by key, with the metadata of each session:
     *
     * <pre>{@code
     * [{"key":"ann","sessions":[{"device":"phone"}]},{"key":"bob","sessions":[{},{}]}]
     * }</pre>
     *
     * <p>The session starts when the stream is subscribed to, and ends with the stream. The first list already contains
     * it. Every client of the room sees all keys and all metadata.
     *
     * <p>Over HTTP, a client that has lost its network looks like an idle one. So after 45 to 60 seconds, a browser's stream
     * sends the event {@code renew} and ends, and the session stays for five more seconds while the client reconnects.
     * A client counts as a browser if it accepts only {@code text/event-stream}.
     *
     * <p>A node builds at most four lists a second for a room, encodes each once, and lets a slow client skip to the
     * newest. The traffic still grows with the number of clients times the number of members, so in a room of more than
     * about a hundred members, use {@link #joiningWithDiffs}, or {@link #presentIn} with {@link #countOf}.
     *
     * @param key identifies who is present, such as a user ID; 1 byte to 1 KiB
     * @param metadata at most 1024 entries, and 63 KiB together with the key
     * @throws IllegalArgumentException if the key or the metadata is not valid
     */
    public static ServerSentEvents joining(Presence room, String key, Map<String, String> metadata) {
        return seated(new PresenceRoom.Of(room, /* sendsDiffs= */ false), room, key, metadata);
    }

    /** Returns the events for a client that reconnects when its stream ends. */
    ServerSentEvents withRenewals() {
        return source instanceof SharedSubscription.Source shared && shared.seat() != null
                ? withSource(new SharedSubscription.Source(shared.data(), shared.seat(), SharedSubscription.MAX_AGE))
                : this;
    }

    /** Returns the events of {@link #joining(Presence, String, Map)} for a session without metadata. */
    public static ServerSentEvents joining(Presence room, String key) {
        return joining(room, key, Map.of());
    }

    /**
     * Returns a stream that keeps a client present as {@link #joining(Presence, String, Map)} does, but sends it nothing
     * about the room.
     */
    public static ServerSentEvents presentIn(Presence room, String key, Map<String, String> metadata) {
        return seated(new LatestValue.Nothing(room), room, key, metadata);
    }

    /** Returns the stream of {@link #presentIn(Presence, String, Map)} for a session without metadata. */
    public static ServerSentEvents presentIn(Presence room, String key) {
        return presentIn(room, key, Map.of());
    }

    /**
     * Returns the size of a room, such as <code>{"keys":2,"sessions":3}</code>, now and at most four times a second as it
     * changes. The client does not join.
     */
    public static ServerSentEvents countOf(Presence room) {
        return following(
                new LatestValue.Count(Objects.requireNonNull(room, "the room must not be null"), Duration.ZERO));
    }

    /**
     * Returns the members of a room, and then at most four times a second the keys that have changed. The client does not
     * join. The handler {@code members} of {@code listen} in {@code muster-events.js} gets the resulting list.
     *
     * <pre>{@code
     * {"reset":true,"members":[{"key":"ann","sessions":[{"device":"phone"}]}],"left":[]}
     * {"reset":false,"members":[{"key":"bob","sessions":[{}]}],"left":["ann"]}
     * }</pre>
     *
     * <p>A member replaces the earlier one with its key. An event with {@code reset} replaces the whole list; a client gets
     * one when it connects, or has fallen more than 32 events behind.
     */
    public static ServerSentEvents diffsOf(Presence room) {
        return following(
                new PresenceRoom.Of(Objects.requireNonNull(room, "the room must not be null"), /* sendsDiffs= */ true));
    }

    /**
     * Returns the events of {@link #diffsOf} for a client that is also {@linkplain #presentIn(Presence, String, Map)
     * present}. The page needs only one stream, which matters where it has no WebSocket.
     */
    public static ServerSentEvents joiningWithDiffs(Presence room, String key, Map<String, String> metadata) {
        return seated(new PresenceRoom.Of(room, /* sendsDiffs= */ true), room, key, metadata);
    }

    /** Returns the events of {@link #joiningWithDiffs(Presence, String, Map)} for a session without metadata. */
    public static ServerSentEvents joiningWithDiffs(Presence room, String key) {
        return joiningWithDiffs(room, key, Map.of());
    }

    /**
     * Returns this node's copy of a replicated value, such as a counter or a set, now and at most four times a second as it
     * changes. Each event is the whole value, and a slow client skips to the newest. An empty register is {@code null}.
     * Elements are written as by {@link Json#of}, so they must be of a type that Muster can store.
     */
    public static ServerSentEvents valueOf(Replicated<?> value) {
        return following(new LatestValue.Of<>(Objects.requireNonNull(value, "the value must not be null")));
    }

    /**
     * Returns these members or counts of a room with the grace period of {@link Presence#subscribe(Duration, java.util.function.Consumer)}: a key whose last session has ended stays for that long, so that a reload or a restart does not show.
     *
     * @param grace 0, which is the default, to 100 days
     * @throws IllegalArgumentException if the period is out of range
     * @throws IllegalStateException if these events contain neither members nor counts
     */
    public ServerSentEvents withGracePeriod(Duration grace) {
        requireInRange("the grace period", grace, Duration.ZERO);
        if (source instanceof SharedSubscription.Source shared && shared.data() instanceof SharedSource.RoomKey room) {
            return withSource(new SharedSubscription.Source(room.withGrace(grace), shared.seat(), shared.maxAge()));
        }
        throw new IllegalStateException("only the members or the count of a room can have a grace period");
    }

    /**
     * Returns these events with an access check, in addition to any others. It runs before the first event, where false
     * gives status 403, and then about once a minute, where false or a failure ends the stream with {@code renew}.
     *
     * <pre>{@code
     * ServerSentEvents.of(order.watch(new Order.GetStatus())).withAccessCheck(() -> tokens.mayRead(token, id))
     * }</pre>
     *
     * <p>A Spring controller's stream needs this or {@link #withPublicAccess}, unless its request has a session. A node's
     * route declares its access with {@link Routes#withAccessCheck}, and may add this check.
     *
     * @param isAllowed must have no side effects. It may block for up to 30 seconds, and throw {@link HttpProblem} to
     *     choose the status. It runs on any thread, so it must not depend on thread-local state
     */
    public ServerSentEvents withAccessCheck(BooleanSupplier isAllowed) {
        return withAccess(access.withCheck(Objects.requireNonNull(isAllowed, "the check must not be null")));
    }

    /**
     * Declares that a client that has opened these events in a Spring controller may keep receiving them. This removes
     * no check, and the stream still ends with the request's session.
     */
    public ServerSentEvents withPublicAccess() {
        return withAccess(access.asPublic());
    }

    /**
     * Returns these events with another maximum time between two access checks of an open stream. It applies to their
     * own checks, to those of their route, and to Spring's check of the session.
     *
     * @param interval 1 ms to 100 days; one minute by default
     * @throws IllegalArgumentException if the interval is out of range
     */
    public ServerSentEvents withAccessCheckEvery(Duration interval) {
        requireInRange("the interval", interval, Duration.ofMillis(1));
        return withAccess(access.withInterval(interval));
    }

    private static void requireInRange(String name, Duration value, Duration min) {
        if (value.compareTo(min) < 0 || value.compareTo(MAX_PERIOD) > 0) {
            throw new IllegalArgumentException(name + " must be " + min.toMillis() + " ms to 100 days, was " + value);
        }
    }

    StreamAccess access() {
        return access;
    }

    /** Adds a check that the request has already passed. */
    ServerSentEvents withPassedCheck(AccessCheck check) {
        return withAccess(access.withPassedCheck(check));
    }

    private ServerSentEvents withAccess(StreamAccess newAccess) {
        return new ServerSentEvents(source, resumable, encoding, newAccess);
    }

    private ServerSentEvents withSource(SharedSubscription.Source shared) {
        return new ServerSentEvents(shared, null, encoding, access);
    }

    private @Nullable NamedPublisher named() {
        Object publisher = source instanceof Topic<?> topic ? topic.after(FeedPosition.START) : source;
        return publisher instanceof NamedPublisher named ? named : null;
    }

    private static ServerSentEvents following(SharedSource.Key data) {
        return of(new SharedSubscription.Source(data, null, null));
    }

    private static ServerSentEvents seated(
            SharedSource.Key data, Presence room, String key, Map<String, String> metadata) {
        Objects.requireNonNull(room, "the room must not be null");
        Presence.requireValidSession(key, metadata);
        return of(new SharedSubscription.Source(
                data, new SharedSubscription.Seat(room, key, Map.copyOf(metadata)), null));
    }

    /**
     * Returns the stream for one client. The publisher honors demand and reports a failure as an event, not through
     * {@code onError}. It sends no keep-alive comments. Cancel the subscription when the client disconnects.
     *
     * @param lastEventId the request's {@code Last-Event-ID} header, or null. A watch ignores it. If it is not a
     *     position, a feed sends {@code gap} and continues from now
     */
    @Internal
    public Flow.Publisher<ServerSentEvent> open(@Nullable String lastEventId) {
        return open(lastEventId, SourceMarks.Frequency.NEVER, Runnable::run);
    }

    Flow.Publisher<ServerSentEvent> open(
            @Nullable String lastEventId, SourceMarks.Frequency marking, Executor checkPool) {
        NamedPublisher named = resumable == null ? null : named();
        String name = named == null ? null : SourceMarks.digest(named.sourceName());
        Start start = findStart(lastEventId, name);
        return subscriber -> {
            EncodingSubscription stream = new EncodingSubscription(
                    subscriber, encoding, start.lastSeen(), floor(), new SourceMarks(name, marking));
            AccessCheck check = access.whileOpen();
            if (check != null) {
                stream.checkAccess(check, checkPool, access.interval());
            }
            stream.start(start.values(), start.gap());
        };
    }

    /**
     * Where a client's stream begins.
     *
     * @param lastSeen the client's position, if the values may not continue there
     * @param gap precedes the values
     */
    private record Start(
            Flow.Publisher<?> values,
            @Nullable FeedPosition lastSeen,
            @Nullable ServerSentEvent gap) {}

    private Start findStart(@Nullable String lastEventId, @Nullable String name) {
        if (lastEventId == null || lastEventId.isBlank()) {
            return new Start(source, null, null);
        }
        String[] positionAndSource = lastEventId.strip().split(SourceMarks.SEPARATOR, 2);
        FeedPosition position;
        try {
            position = FeedPosition.parse(positionAndSource[0]);
        } catch (IllegalArgumentException malformed) {
            return new Start(resumable == null ? source : resumable.after(UNREACHED), null, null);
        }
        if (resumable != null && positionAndSource.length == 2 && !positionAndSource[1].equals(name)) {
            return new Start(source, null, gapAtStart());
        }
        return resumable != null && !isBefore(position, floor())
                ? new Start(resumable.after(position), null, null)
                : new Start(source, position, null);
    }

    /** A feed that starts from now has no position yet. Its {@code started} event follows with one. */
    private ServerSentEvent gapAtStart() {
        FeedPosition start = source instanceof PositionedFeed<?> positioned ? positioned.start() : null;
        return new ServerSentEvent(
                start == null ? null : start.toString(),
                "gap",
                EventEncoding.reasonJson(Update.GapReason.UNKNOWN_POSITION.name()),
                null);
    }

    /** The client chooses its position, and must not be able to read what the route has excluded. */
    private FeedPosition floor() {
        FeedPosition start = resumable instanceof PositionedFeed<?> positioned ? positioned.start() : null;
        return start == null ? FeedPosition.START : start;
    }

    private static boolean isBefore(FeedPosition position, FeedPosition other) {
        return PositionedFeed.areComparable(position, other) && position.sequenceNr() < other.sequenceNr();
    }
}
