package dev.muster.entityapi.protocol;

import dev.muster.entityapi.codec.Decoded;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.schema.ComponentHistory;
import dev.muster.entityapi.schema.UnreadComponent;
import dev.muster.entityapi.schema.Waiver;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.UnserializableMessage;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Applies the rule that a node acts only on data that it has read whole, to the stored values of one entity type. A
 * component that this release lacks may be ignored only if it is empty, {@linkplain ComponentHistory removed} or
 * {@linkplain Waiver waived}. Thread safe.
 */
public final class UnreadValues {
    private final BooleanSupplier isRolloutInProgress;
    private volatile ComponentHistory history = ComponentHistory.EMPTY;
    private volatile List<Waiver> waivers = List.of();
    private volatile Consumer<String> onEntityStopped = entityId -> {};
    private volatile boolean hasRefused;

    UnreadValues(BooleanSupplier isRolloutInProgress) {
        this.isRolloutInProgress = isRolloutInProgress;
    }

    public void update(ComponentHistory newHistory, Collection<Waiver> newWaivers) {
        history = newHistory;
        waivers = List.copyOf(newWaivers);
    }

    public ComponentHistory history() {
        return history;
    }

    /**
     * Returns the value of a stored event or state.
     *
     * @throws UnserializableMessage if it was not read whole; {@link #isRefusal} recognizes it
     */
    public Object requireWhole(TypeProtocol protocol, String entityId, Decoded stored) {
        Optional<UnreadComponent> unread = find(protocol, entityId, stored);
        if (unread.isPresent()) {
            throw refusalOf(unread.get());
        }
        return stored.valueEvenIfPartial();
    }

    /**
     * Returns whether a stored event is one that this release lacks, and that an operator has given up.
     *
     * @throws UnserializableMessage if only a newer release can read it; {@link #isRefusal} recognizes that
     */
    public boolean skipsEvent(TypeProtocol protocol, String entityId, EncodedValue stored) {
        if (protocol.hasEvent(stored.name())) {
            return false;
        }
        Optional<UnreadComponent> needed = noteRefusal(findNewerEvent(protocol, entityId, stored));
        if (needed.isPresent()) {
            throw refusalOf(needed.get());
        }
        return isWaived(UnreadComponent.ofEvent(stored.name()), entityId);
    }

    /** Returns the event if this release lacks it, and a newer one has stored it. Its schema may not be known here yet. */
    public Optional<UnreadComponent> findNewerEvent(TypeProtocol protocol, String entityId, EncodedValue stored) {
        return Optional.of(UnreadComponent.ofEvent(stored.name()))
                .filter(event -> !protocol.hasEvent(stored.name()) && !isWaived(event, entityId))
                .filter(event -> history.newerEvents().contains(event) || isRolloutInProgress.getAsBoolean());
    }

    /** Returns a component of a stored event or state whose value this release must not ignore. */
    public Optional<UnreadComponent> find(TypeProtocol protocol, String entityId, Decoded stored) {
        return stored.ignored().isEmpty() && !hasNewerFields()
                ? Optional.empty()
                : noteRefusal(
                        count(protocol, entityId, stored).keySet().stream().findFirst());
    }

    /** Counts all such values, by their component. */
    public Map<UnreadComponent, Integer> count(TypeProtocol protocol, String entityId, Decoded stored) {
        Map<UnreadComponent, Integer> counts = new LinkedHashMap<>();
        stored.ignored().stream()
                .filter(ignored -> isNeeded(protocol, entityId, ignored))
                .forEach(ignored -> counts.merge(ignored.component(), stored.countOf(ignored), Integer::sum));
        newerFieldsIn(entityId, stored).forEach(field -> counts.merge(field, 1, Integer::sum));
        return counts;
    }

    /** Returns whether another release has Protobuf fields or constants that this one lacks. */
    public boolean hasNewerFields() {
        return !history.newerFields().isEmpty();
    }

    /** Returns one of them in a value of any kind. Those that no release has are kept, as Protobuf keeps them. */
    public Optional<UnreadComponent> findNewerField(String entityId, Decoded value) {
        return noteRefusal(newerFieldsIn(entityId, value).findFirst());
    }

    /**
     * Checks the Protobuf messages in a request, which may be encoded. The decoder itself refuses other components.
     *
     * @throws ReleaseMismatchException if only another release can read it whole
     */
    public void requireKnownFields(TypeProtocol protocol, String entityId, Object request) {
        if (hasNewerFields()) {
            findNewerField(entityId, protocol.readRequest(request)).ifPresent(field -> {
                throw new ReleaseMismatchException("the request has a value in " + field.name() + " of "
                        + field.recordName() + ", which only another release reads");
            });
        }
    }

    private Stream<UnreadComponent> newerFieldsIn(String entityId, Decoded value) {
        return hasNewerFields()
                ? value.findUnknownFields().stream()
                        .filter(field -> history.newerFields().contains(field) && !isWaived(field, entityId))
                : Stream.empty();
    }

    private boolean isNeeded(TypeProtocol protocol, String entityId, Decoded.Ignored ignored) {
        UnreadComponent component = ignored.component();
        return !ignored.isNull()
                && (isKnownNewer(protocol, component) ? hasValue(ignored) : isOfUnknownRelease(protocol, component))
                && !isWaived(component, entityId);
    }

    /**
     * Returns the value of a reply to the application's code on this node.
     *
     * @throws NotOwner if the caller could erase a value by writing the reply back; {@link #isPartialReply} recognizes it
     * @throws UnserializableMessage if a part was read as another value
     */
    public Object requireWholeReply(TypeProtocol protocol, String entityId, Class<?> request, Decoded reply) {
        Optional<UnreadComponent> unread = noteRefusal(findInWritableRecord(protocol, entityId, reply));
        if (unread.isEmpty()) {
            return reply.valueUnlessChanged();
        }
        String text = protocol.name() + " [" + entityId + "] executed " + WireNames.displayName(request)
                + ", but the reply has a value in the component " + unread.get().name() + " of "
                + unread.get().recordName() + ", which this release lacks and would erase by sending that record back;"
                + " retry on the release that has the component, or "
                + unread.get().dropRemedy();
        boolean isQuery = protocol.queryNames().contains(WireNames.nameOf(request));
        EntityException refusal = EntityException.of(
                FailureReason.UNAVAILABLE, isQuery ? RequestOutcome.NOT_APPLIED : RequestOutcome.APPLIED, text);
        refusal.initCause(new ReleaseMismatchException(text));
        throw refusal;
    }

    /** Returns whether an ask has failed in {@link #requireWholeReply}, as each retry from this node would. */
    public static boolean isPartialReply(Throwable failure) {
        return failure instanceof NotOwner && failure.getCause() instanceof ReleaseMismatchException;
    }

    /** Such a reply has marks and notes, so this needs no schema, which a node that hosts nothing does not have. */
    private Optional<UnreadComponent> findInWritableRecord(TypeProtocol protocol, String entityId, Decoded reply) {
        return reply.ignored().isEmpty()
                ? Optional.empty()
                : reply.findIgnored(ignored -> ignored.hasValue()
                        && protocol.canSend(ignored.owner())
                        && !protocol.schema().declaresDropOf(ignored.component())
                        && !isWaived(ignored.component(), entityId));
    }

    /** Does the same as {@link #find} for the stored reply of an entity to an outbox message. */
    public Optional<UnreadComponent> findInReply(TypeProtocol protocol, String entityId, Decoded reply) {
        return noteRefusal(reply.findIgnored(ignored -> history.newerInReplies().contains(ignored.component())
                        && hasValue(ignored)
                        && !isWaived(ignored.component(), entityId)))
                .or(() -> findNewerField(entityId, reply))
                // The history lacks the components that a rollback or a removal is taking away.
                .or(() -> isRolloutInProgress.getAsBoolean()
                        ? noteRefusal(findInWritableRecord(protocol, entityId, reply))
                        : Optional.empty());
    }

    /** Consumers recognize the start of the text, also in the reports of other nodes. */
    public static UnserializableMessage refusalOf(UnreadComponent component) {
        String text = component.isEvent()
                ? "a newer release has stored the event " + component.recordName()
                        + ", which this release lacks; finish"
                        + " its rollout or deploy it again. To give up such events, run muster ctl unread"
                : "a newer release has stored a value in the component " + component.name() + " of "
                        + component.recordName() + ", which this release lacks; finish its rollout or deploy it again."
                        + " To give up such values, run muster ctl unread, or " + component.dropRemedy();
        return new UnserializableMessage(text, new ReleaseMismatchException(text));
    }

    public static boolean isRefusal(Throwable failure) {
        return failure instanceof UnserializableMessage && failure.getCause() instanceof ReleaseMismatchException;
    }

    /** Reports an entity that cannot continue on this release, so that its shard can move to another. */
    public void reportStopped(String entityId) {
        hasRefused = true;
        requestMove(entityId);
    }

    /** Asks for the shard of an entity to be moved to a member with another release, if there is one. */
    void requestMove(String entityId) {
        onEntityStopped.accept(entityId);
    }

    public void setOnEntityStopped(Consumer<String> listener) {
        onEntityStopped = listener;
    }

    /** Returns whether a value has been refused since the last call, so that a new waiver would make a difference. */
    public boolean takeRefusal() {
        boolean result = hasRefused;
        hasRefused = false;
        return result;
    }

    private Optional<UnreadComponent> noteRefusal(Optional<UnreadComponent> unread) {
        if (unread.isPresent()) {
            hasRefused = true;
        }
        return unread;
    }

    private boolean hasValue(Decoded.Ignored ignored) {
        return ignored.hasValue() || history.nullable().contains(ignored.component());
    }

    private boolean isWaived(UnreadComponent component, String entityId) {
        return waivers.stream().anyMatch(waiver -> waiver.covers(component, entityId));
    }

    /** The outermost record of a legacy version has no name in the schema, so its version stands for it. */
    private boolean isKnownNewer(TypeProtocol protocol, UnreadComponent component) {
        return history.newer().stream()
                .filter(known -> known.name().equals(component.name()))
                .anyMatch(known -> known.recordName().equals(component.recordName())
                        || (known.storedName().equals(component.storedName())
                                && !protocol.schema().isCurrentVersion(known.storedName())));
    }

    /**
     * A component that the history lacks belongs to a member whose schema this node has not read yet. It can also be from
     * a type with the same name that stood in this place, which the lines of 439c92586 do not show.
     */
    private boolean isOfUnknownRelease(TypeProtocol protocol, UnreadComponent component) {
        return (isRolloutInProgress.getAsBoolean() || protocol.schema().hasInNamesake(component))
                && protocol.schema().isCurrentVersion(component.storedName())
                && !history.removed().contains(component)
                && !protocol.schema().declaresDropOf(component);
    }
}
