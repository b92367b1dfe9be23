package dev.muster.entityapi.protocol;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.InitialNotes;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.codec.TextValueCodecs;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.entityapi.schema.ReadabilityChecker;
import dev.muster.entityapi.schema.WriteRisks;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Ensures that the data that one entity type stores during a rolling release can be read by both releases. A value that
 * the other release cannot read is downcast if its upcast gives it back, and rejected with
 * {@link ReleaseMismatchException} otherwise. Thread safe.
 */
public final class RolloutGuard {
    private static final State NO_ROLLOUT = new State(null, false);

    private final NarrowerReaders narrowerReaders = new NarrowerReaders(this::isNewEvent);
    private final DeletionHold deletionHold = new DeletionHold();
    private final UnreadValues unreadValues = new UnreadValues(this::isInProgress);
    private final CompletableFuture<Void> firstCall = new CompletableFuture<>();
    private volatile State state = NO_ROLLOUT;
    private volatile boolean hasOtherMembers;
    private volatile boolean hasMembersWithOtherCode;
    private volatile boolean keepsRollback;
    private volatile boolean isEnding;
    private volatile @Nullable Long schemaReplacedNanos;
    private volatile List<OtherRelease> otherReleases = List.of();

    private record State(
            @Nullable EntitySchema readerSchema, boolean isInProgress, Map<EntitySchema, WriteRisks> risksByWriter) {
        State(@Nullable EntitySchema readerSchema, boolean isInProgress) {
            this(readerSchema, isInProgress, new ConcurrentHashMap<>());
        }

        Optional<WriteRisks> risksOf(EntitySchema writer) {
            return Optional.ofNullable(readerSchema)
                    .map(reader -> risksByWriter.computeIfAbsent(writer, same -> new WriteRisks(writer, reader)));
        }
    }

    /**
     * Returns whether another release is running or may come back. While that is the case, data that the other release
     * needs is not deleted.
     */
    public boolean isInProgress() {
        return state.isInProgress();
    }

    /**
     * Returns the schema that must be able to read what this node stores, or null if that is this release's own schema.
     */
    public @Nullable EntitySchema readerSchema() {
        return state.readerSchema();
    }

    /** Records that an entity of this type is handling an ask or a tell. */
    public void onCall() {
        if (!firstCall.isDone()) {
            firstCall.complete(null);
        }
    }

    /** Returns whether calls have to wait, because this node has just started and may be about to end the rollout. */
    public boolean isEnding() {
        return isEnding;
    }

    public void setEnding(boolean isAboutToEnd) {
        isEnding = isAboutToEnd;
    }

    public CompletionStage<Void> whenFirstCalled() {
        return firstCall;
    }

    /** Returns whether the type has consumers, and events or components that only a newer release has. */
    public boolean mayStallConsumers() {
        return deletionHold.hasReaders()
                && (!unreadValues.history().newer().isEmpty()
                        || !unreadValues.history().newerEvents().isEmpty()
                        || unreadValues.hasNewerFields());
    }

    /** Returns whether the previous release has to be able to read everything, also after the rollout. */
    public boolean keepsRollback() {
        return keepsRollback;
    }

    public void setKeepsRollback(boolean isKept) {
        keepsRollback = isKept;
    }

    /**
     * Asks for the shard of an entity to be moved, if this is the release that is being replaced. No shard moves back to it,
     * because other entities of that shard may need the new release.
     */
    public void requestMoveToNewRelease(String entityId) {
        if (state.readerSchema() == null && hasOtherMembers) {
            unreadValues.requestMove(entityId);
        }
    }

    public UnreadValues unreadValues() {
        return unreadValues;
    }

    public DeletionHold deletionHold() {
        return deletionHold;
    }

    /** Returns whether this node has had a {@link #readerSchema} within the given real time. */
    public boolean hasReplacedSchemaWithin(Duration age) {
        if (readerSchema() != null) {
            return true;
        }
        Long endNanos = schemaReplacedNanos;
        return endNanos != null && System.nanoTime() - endNanos < age.toNanos();
    }

    public NarrowerReaders narrowerReaders() {
        return narrowerReaders;
    }

    /** Returns whether another release serves or restricts what is stored. Unlike {@link #isInProgress}, a rollback ends it at once. */
    public boolean isWaitingForOtherRelease() {
        return hasOtherMembers || !isUnrestricted() || hasOtherReleases();
    }

    public boolean hasOtherMembers() {
        return hasOtherMembers;
    }

    /** Sets whether a member runs another release. Without a store, its schemas are never known. */
    public void setHasOtherMembers(boolean isAnyMember) {
        hasOtherMembers = isAnyMember;
    }

    /** Returns whether a member may have another {@link ApplyCode}, and so needs snapshots of its own. */
    public boolean hasMembersWithOtherCode() {
        return hasMembersWithOtherCode;
    }

    public void setHasMembersWithOtherCode(boolean isAnyMember) {
        hasMembersWithOtherCode = isAnyMember;
    }

    private boolean isUnrestricted() {
        return state.readerSchema() == null && narrowerReaders.isEmpty();
    }

    /**
     * Encodes an event for storage, and downcasts it if the other release requires that.
     *
     * @throws ReleaseMismatchException if the other release could not read it, unless it is a {@linkplain #isNewEvent new one}
     */
    public EncodedValue encodeEvent(TypeProtocol protocol, Object event) {
        EncodedValue encoded = protocol.encodeEvent(event);
        if (isNewEvent(encoded)) {
            EncodedValue legacy = protocol.encodeDowncastEvent(event);
            return legacy != null
                            && protocol.restores(legacy, encoded)
                            && findUnreadable(protocol, legacy).isEmpty()
                    ? legacy
                    : encoded;
        }
        return isUnrestricted()
                ? encoded
                : chooseReadableEncoding(protocol, encoded, () -> protocol.encodeDowncastEvent(event));
    }

    /**
     * Returns whether the previous release lacks an event, which may be stored anyway. That release stops at the event, so
     * only the entity and its consumers need this one.
     */
    private boolean isNewEvent(EncodedValue value) {
        EntitySchema reader = state.readerSchema();
        return reader != null && !keepsRollback && reader.isEventSourced() && !reader.hasEvent(value.name());
    }

    /**
     * Encodes the state of a durable entity for storage, and downcasts it if the other release requires that.
     *
     * @throws ReleaseMismatchException if the other release could not read it
     */
    public EncodedValue encodeState(TypeProtocol protocol, Object value) {
        EncodedValue encoded = protocol.encodeState(value);
        return isUnrestricted()
                ? encoded
                : chooseReadableEncoding(protocol, encoded, () -> protocol.encodeDowncastState(value));
    }

    /** Returns whether stored requests and replies must be checked against another release. */
    public boolean hasOtherReleases() {
        return !otherReleases.isEmpty();
    }

    /**
     * Chooses the version in which a request to this entity type is stored. That is the legacy version if the request
     * has a downcast that loses nothing, and another release cannot read the current version.
     * {@link #requireReadableRequest} decides later, after the handler has returned, whether the result can be stored.
     */
    public EncodedValue chooseRequestEncoding(TypeProtocol protocol, Object request, EncodedValue current) {
        if (otherReleases.isEmpty()
                || findUnreadableInRequest(protocol.name(), protocol.name(), current)
                        .isEmpty()) {
            return current;
        }
        EncodedValue legacy = protocol.encodeDowncastRequest(request);
        return legacy != null && protocol.restoresRequest(legacy, current) ? legacy : current;
    }

    /**
     * Checks a message or reminder that an entity of type {@code senderType} is about to store.
     *
     * @throws ReleaseMismatchException if another release could not deliver it
     */
    public void requireReadableRequest(String senderType, String receiverType, EncodedValue request) {
        findUnreadableInRequest(senderType, receiverType, request).ifPresent(unreadable -> {
            throw newMismatch(unreadable);
        });
    }

    /**
     * Checks a reply that an entity of this type is about to store, for a message or for a request with an idempotency
     * key.
     *
     * @throws ReleaseMismatchException if another release could not decode it
     */
    public void requireReadableReply(TypeProtocol protocol, Class<?> request, Cbor reply) {
        for (OtherRelease other : otherReleases) {
            for (String name : protocol.requestWireNames(request)) {
                other.findUnreadableInReply(protocol.name(), name, reply).ifPresent(unreadable -> {
                    throw newMismatch(unreadable);
                });
            }
        }
    }

    /** Sets the releases that must be able to read the requests and replies that are stored from now on. */
    public void setOtherReleases(List<OtherRelease> releases) {
        otherReleases = List.copyOf(releases);
    }

    private Optional<String> findUnreadableInRequest(String senderType, String receiverType, EncodedValue request) {
        return otherReleases.stream()
                .flatMap(other -> other.findUnreadableInRequest(senderType, receiverType, request).stream())
                .findFirst();
    }

    private EncodedValue chooseReadableEncoding(
            TypeProtocol protocol, EncodedValue current, Supplier<@Nullable EncodedValue> downcast) {
        Optional<String> unreadable = findUnreadable(protocol, current);
        if (unreadable.isEmpty()) {
            return current;
        }
        EncodedValue legacy = downcast.get();
        if (legacy == null) {
            throw newMismatch(unreadable.get());
        } else if (!protocol.restores(legacy, current)) {
            throw newMismatch(unreadable.get() + ", and its downcast and upcast do not give this value back");
        }
        findUnreadable(protocol, legacy).ifPresent(unreadableInLegacy -> {
            throw newMismatch(unreadableInLegacy);
        });
        return legacy;
    }

    private Optional<String> findUnreadable(TypeProtocol protocol, EncodedValue value) {
        return state.risksOf(protocol.schema())
                // The checker errs on the safe side if types share a name, which must not hold back an unchanged type.
                .filter(risks -> risks.appliesTo(value.name()))
                .flatMap(risks -> findUnreadable(risks, protocol.isEventSourced(), value))
                .or(() -> narrowerReaders.findUnreadable(value));
    }

    static Optional<String> findUnreadable(WriteRisks risks, boolean isEvent, EncodedValue value) {
        ReadabilityChecker checker = risks.checkerFor(value.name()).withTextCheck(TextValueCodecs::isValidText);
        JsonNode tree = InitialNotes.readTree(value.cbor().bytes());
        return isEvent
                ? checker.findUnreadableInEvent(value.name(), tree)
                : checker.findUnreadableInState(value.name(), tree);
    }

    static ReleaseMismatchException newMismatch(String unreadable) {
        return new ReleaseMismatchException("members of another release serve, too, and cannot read " + unreadable);
    }

    /**
     * Updates the rollout state.
     *
     * @param readerSchema the schema that must be able to read stored data; null for this release's own schema
     */
    public void update(@Nullable EntitySchema readerSchema, boolean isInProgress) {
        if (readerSchema() != null) {
            schemaReplacedNanos = System.nanoTime();
        }
        state = new State(readerSchema, isInProgress || readerSchema != null);
    }
}
