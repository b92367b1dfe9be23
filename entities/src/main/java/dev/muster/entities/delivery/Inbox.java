package dev.muster.entities.delivery;

import dev.muster.entities.delivery.DeliveryEntry.EvictionWatermark;
import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.SenderEvicted;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.OutboxMessageKey.Origin;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Deduplicates the outbox messages that one entity receives from other entities. It stores only the last handled
 * message of each sender, with its reply. All earlier messages of that sender must have been handled too, because a
 * sender waits for each reply before it sends the next message.
 *
 * <p>Entries cannot expire by age alone, because a sender may retry weeks later. Instead, when the inbox grows too
 * large, the entity queries the senders of the oldest entries. An entry is evicted once its sender confirms that the
 * message is {@linkplain Outbox settled}, meaning that it will never be sent again.
 *
 * <p>A duplicate of an evicted message may still be in flight, and would look new. A message from an unknown sender is
 * therefore challenged unless its number is higher than every evicted one: the reply contains a token, and the sender
 * resends the message with that token if it still needs to be handled. A token is valid only until a message from that
 * sender is handled, so a duplicate with an old token is challenged again.
 *
 * <p>Not thread safe; a {@link DeliveryState} owns it.
 */
@Pure
public final class Inbox {
    /** How many senders may be queried at the same time while the inbox is close to its size. */
    private static final int MIN_CONCURRENT_QUERIES = 8;

    /** The limit grows with the excess up to this, so that eviction keeps up even if each query takes many writes. */
    private static final int MAX_CONCURRENT_QUERIES = 256;

    /** The maximum number of outstanding challenge tokens. A sender whose token was dropped is challenged again. */
    private static final int MAX_CHALLENGES = 1000;

    private final int maxSenders;
    /**
     * The senders of messages with a lower number are queried even if the inbox has room, because those replies have
     * expired. Message numbers approximate the time in microseconds.
     */
    private long expiredBeforeMicros;

    private final Map<Origin, HandledMessage> lastMessageBySender = new LinkedHashMap<>();
    private final Set<Origin> queriedSenders = new HashSet<>();

    private final List<SenderEvicted> unstoredEvictions = new ArrayList<>();

    private long replyBytes;

    private long highestEvictedNumber;
    /** The token issued to each sender whose message was challenged. */
    private final Map<Origin, Long> challengeTokens = new LinkedHashMap<>();

    private long lastToken;

    /**
     * Creates an empty inbox.
     *
     * @param maxSenders the number of senders above which the oldest ones are queried for eviction
     * @param token the seed for challenge tokens, which must differ between instances of the entity
     */
    Inbox(int maxSenders, long token) {
        this.maxSenders = maxSenders;
        this.lastToken = token;
    }

    /** Applies a stored entry. */
    void apply(DeliveryEntry entry) {
        if (entry instanceof HandledMessage handled) {
            // Remove first, so that the sender moves to the end of the insertion order.
            HandledMessage previous = lastMessageBySender.remove(handled.origin());
            lastMessageBySender.put(handled.origin(), handled);
            replyBytes += replySizeOf(handled) - (previous == null ? 0 : replySizeOf(previous));
            challengeTokens.remove(handled.origin());

        } else if (entry instanceof SenderEvicted eviction) {
            evictSender(eviction.origin());
        } else if (entry instanceof EvictionWatermark watermark) {
            highestEvictedNumber = Math.max(highestEvictedNumber, watermark.number());
        }
    }

    private static int replySizeOf(HandledMessage handled) {
        return handled.answer().value().size();
    }

    private void evictSender(Origin origin) {
        HandledMessage evicted = lastMessageBySender.remove(origin);
        if (evicted != null) {

            replyBytes -= replySizeOf(evicted);
            highestEvictedNumber = Math.max(highestEvictedNumber, evicted.number());
        }
    }

    /**
     * Returns the reply for a message that is, or may be, a duplicate. Returns null if the message is new or its reply is deferred, so it must be
     * handled.
     */
    @Nullable
    EncodedReply findReplyIfDuplicate(OutboxMessageKey key) {
        HandledMessage latest = lastMessageBySender.get(key.origin());
        if (latest != null) {

            if (key.number() > latest.number() || isDeferred(key)) {
                return null;
            }
            return key.number() == latest.number() ? latest.answer() : FailureCodec.alreadyHandled();
        }
        return key.number() <= highestEvictedNumber ? challengeUnlessTokenMatches(key) : null;
    }

    /** Returns whether this is the sender's last handled message, and has no reply yet. */
    public boolean isDeferred(OutboxMessageKey key) {
        HandledMessage latest = lastMessageBySender.get(key.origin());
        return latest != null && latest.number() == key.number() && latest.isDeferred();
    }

    /** Returns the handled messages that have no reply yet. */
    public List<OutboxMessageKey> deferredMessages() {
        return lastMessageBySender.values().stream()
                .filter(HandledMessage::isDeferred)
                .map(handled -> new OutboxMessageKey(handled.origin(), handled.number(), 0))
                .toList();
    }

    private @Nullable EncodedReply challengeUnlessTokenMatches(OutboxMessageKey key) {
        Long token = challengeTokens.get(key.origin());
        if (token != null && token == (key.token() & ~OutboxMessageKey.REFUSAL_BIT)) {
            return null;
        }
        if (token == null) {
            if (challengeTokens.size() == MAX_CHALLENGES) {
                challengeTokens.remove(challengeTokens.keySet().iterator().next());
            }
            lastToken = (lastToken | OutboxMessageKey.REFUSAL_BIT) + 1; // The next token without that bit.
            token = lastToken;
            challengeTokens.put(key.origin(), token);
        }
        return FailureCodec.challenge(token);
    }

    /**
     * Returns the messages whose senders must now be asked whether they are settled, and marks those queries as in
     * flight.
     *
     * @param isErased whether all senders are queried, because the inbox is part of a tombstone
     */
    public List<HandledMessage> takeSendersToQuery(boolean isErased) {
        List<HandledMessage> toQuery = new ArrayList<>();
        int excess =
                lastMessageBySender.size() - (isErased ? 0 : replyBytes > ReplyRetention.MAX_BYTES ? 1 : maxSenders);
        int maxQueries = Math.max(MIN_CONCURRENT_QUERIES, Math.min(MAX_CONCURRENT_QUERIES, excess / 2));
        for (HandledMessage message : lastMessageBySender.values()) {
            if ((excess <= 0 && message.number() >= expiredBeforeMicros) || queriedSenders.size() >= maxQueries) {
                break;
            }
            excess--;
            if (queriedSenders.add(message.origin())) {
                toQuery.add(message);
            }
        }
        return toQuery;
    }

    /** Returns whether a settlement query is awaiting its result. */
    public boolean hasQueriesInFlight() {
        return !queriedSenders.isEmpty();
    }

    /**
     * Marks the replies to messages older than the given time as expired. They are evicted once their senders confirm
     * that the messages are settled.
     */
    void expireRepliesBefore(long micros) {
        expiredBeforeMicros = micros;
    }

    /** Evicts a message if its sender confirmed that it is settled. A query that got no reply counts as not settled. */
    public void onSettlementQueryResult(HandledMessage message, boolean isSettled) {
        queriedSenders.remove(message.origin());
        if (!message.equals(lastMessageBySender.get(message.origin()))) {
            return;
        }
        if (isSettled) {
            evictSender(message.origin());
            unstoredEvictions.add(new SenderEvicted(message.origin()));
        } else { // Move the sender to the end, so that the others are queried before it is queried again.
            lastMessageBySender.remove(message.origin());
            lastMessageBySender.put(message.origin(), message);
        }
    }

    /** Returns the evictions that the next write must store. */
    List<SenderEvicted> unstoredEvictions() {
        return List.copyOf(unstoredEvictions);
    }

    public boolean hasUnstoredEvictions() {
        return !unstoredEvictions.isEmpty();
    }

    /** Removes the given number of evictions from the unstored list, oldest first. */
    void onEvictionsStored(int count) {
        unstoredEvictions.subList(0, count).clear();
    }

    public int senderCount() {
        return lastMessageBySender.size();
    }

    /**
     * Returns the entries that outlast an erasure. A reply stays until its sender has it, and one that is deferred is lost.
     * The watermark alone is not needed, because an erased entity challenges all earlier messages.
     */
    List<DeliveryEntry> entriesAfterErasure() {
        List<DeliveryEntry> entries = lastMessageBySender.isEmpty() ? new ArrayList<>() : allEntries();
        entries.replaceAll(entry -> entry instanceof HandledMessage handled && handled.isDeferred()
                ? new HandledMessage(handled.origin(), handled.number(), FailureCodec.lostToErasure())
                : entry);
        return entries;
    }

    /** Returns the entries that represent the whole inbox, for a snapshot or a durable state. */
    List<DeliveryEntry> allEntries() {
        List<DeliveryEntry> entries = new ArrayList<>();
        if (highestEvictedNumber > 0) {
            entries.add(new EvictionWatermark(highestEvictedNumber));
        }
        entries.addAll(lastMessageBySender.values());
        return entries;
    }
}
