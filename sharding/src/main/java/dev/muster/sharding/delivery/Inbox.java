package dev.muster.sharding.delivery;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.delivery.DeliveryEntry.EvictionWatermark;
import dev.muster.sharding.delivery.DeliveryEntry.HandledMessage;
import dev.muster.sharding.delivery.DeliveryEntry.SenderEvicted;
import dev.muster.sharding.request.EncodedReply;
import dev.muster.sharding.request.OutboxMessageKey;
import dev.muster.sharding.request.OutboxMessageKey.Origin;
import dev.muster.sharding.request.ReplyStatus;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Which messages of others one entity has handled. It remembers the last of each sender; those before were answered, too, as a sender waits for that.
 *
 * <p>It must not forget a message by its age, as a sender may come back after weeks. So when it remembers many, it asks the senders of the oldest whether
 * these are {@linkplain Outbox settled}, and forgets them then. A copy may still be on its way. As a forgotten message looks new, one that is not newer
 * than all forgotten ones is doubted: its sender gets a token, and sends it again with that if it is still to be handled. The token counts until a message of
 * that sender is handled, so a copy with an old one is doubted, too.
 *
 * <p>Not thread safe: a {@link DeliveryState} owns it.
 */
@Pure
public final class Inbox {
    /** So many senders are asked at a time. */
    private static final int MAX_CONCURRENT_QUERIES = 8;

    /** So many senders may have a token. Others get a new one. */
    private static final int MAX_CHALLENGES = 1000;

    private final int maxSenders;
    /** The entity is waiting to be erased, so all senders are asked. */
    private boolean isDraining;
    /** Senders of messages with a lower number are asked even if there is room, as their replies have expired. */
    private long expiredBeforeMicros;

    private final Map<Origin, HandledMessage> lastMessageBySender = new LinkedHashMap<>();
    private final Set<Origin> queriedSenders = new HashSet<>();
    /** The senders that an erasure does not wait for. They are still remembered, in case the erasure is abandoned. */
    private final Set<Origin> ignoredForErasure = new HashSet<>();
    /** Forgotten, which is not stored yet. */
    private final List<SenderEvicted> unstoredEvictions = new ArrayList<>();

    /** Of the answers. */
    private long replyBytes;

    private long highestEvictedNumber;
    /** The tokens of those whose message is doubted. */
    private final Map<Origin, Long> challengeTokens = new LinkedHashMap<>();

    private long lastToken;

    /**
     * An empty one.
     *
     * @param maxSenders when it remembers more senders, it asks them
     * @param token differs from that of each other instance of the entity
     */
    Inbox(int maxSenders, long token) {
        this.maxSenders = maxSenders;
        this.lastToken = token;
    }

    /** Takes what is stored. */
    void apply(DeliveryEntry entry) {
        if (entry instanceof HandledMessage handled) {
            HandledMessage previous = lastMessageBySender.remove(handled.origin()); // it is the latest now
            lastMessageBySender.put(handled.origin(), handled);
            replyBytes += replySizeOf(handled) - (previous == null ? 0 : replySizeOf(previous));
            challengeTokens.remove(handled.origin());
            ignoredForErasure.remove(handled.origin());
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
            ignoredForErasure.remove(origin);
            replyBytes -= replySizeOf(evicted);
            highestEvictedNumber = Math.max(highestEvictedNumber, evicted.number());
        }
    }

    /** What a message is answered that is not to be handled now; null if it is. */
    @Nullable
    EncodedReply findReplyIfDuplicate(OutboxMessageKey key) {
        HandledMessage latest = lastMessageBySender.get(key.origin());
        if (latest != null) {
            if (key.number() > latest.number()) {
                return null;
            }
            return key.number() == latest.number()
                    ? latest.answer()
                    : EncodedReply.failure(ReplyStatus.FORGOTTEN, ReplyStatus.HANDLED);
        }
        return key.number() <= highestEvictedNumber ? challengeUnlessTokenMatches(key) : null;
    }

    private @Nullable EncodedReply challengeUnlessTokenMatches(OutboxMessageKey key) {
        Long token = challengeTokens.get(key.origin());
        if (token != null && token == key.token()) {
            return null;
        }
        if (token == null) {
            if (challengeTokens.size() == MAX_CHALLENGES) {
                challengeTokens.remove(challengeTokens.keySet().iterator().next());
            }
            lastToken++;
            token = lastToken;
            challengeTokens.put(key.origin(), token);
        }
        return EncodedReply.failure(ReplyStatus.FORGOTTEN, Long.toString(token));
    }

    /** Those whose senders are to be asked now whether they are settled. */
    public List<HandledMessage> takeSendersToQuery() {
        List<HandledMessage> toQuery = new ArrayList<>();
        int excess =
                lastMessageBySender.size() - (isDraining ? 0 : replyBytes > ReplyRetention.MAX_BYTES ? 1 : maxSenders);
        for (HandledMessage message : lastMessageBySender.values()) {
            if ((excess <= 0 && message.number() >= expiredBeforeMicros)
                    || queriedSenders.size() >= MAX_CONCURRENT_QUERIES) {
                break;
            }
            excess--;
            if (!ignoredForErasure.contains(message.origin()) && queriedSenders.add(message.origin())) {
                toQuery.add(message);
            }
        }
        return toQuery;
    }

    /** The entity is to be erased: asks all senders, as nobody would know afterwards what was handled. False while there are some. */
    boolean startDrainingAndCheckEmpty() {
        isDraining = true;
        return lastMessageBySender.size() == ignoredForErasure.size();
    }

    /** Lets the erasure proceed without a sender that cannot be asked, because no member hosts its type. */
    public void ignoreForErasure(Origin origin) {
        if (lastMessageBySender.containsKey(origin)) {
            ignoredForErasure.add(origin);
        }
    }

    /** Returns whether an erasure is waiting for this inbox to become empty. */
    public boolean isDraining() {
        return isDraining;
    }

    /** Goes back to remembering senders, as no erasure is waiting anymore. */
    public void stopDraining() {
        isDraining = false;
        ignoredForErasure.clear();
    }

    /** Marks the replies to older messages as expired. They are dropped once their senders have confirmed them. */
    void expireRepliesBefore(long micros) {
        expiredBeforeMicros = micros;
    }

    /** A sender that was asked has answered, or has not. */
    public void onSettlementQueryResult(HandledMessage message, boolean isSettled) {
        queriedSenders.remove(message.origin());
        if (!message.equals(lastMessageBySender.get(message.origin()))) {
            return;
        }
        if (isSettled) {
            evictSender(message.origin());
            unstoredEvictions.add(new SenderEvicted(message.origin()));
        } else { // others are asked before it is asked again
            lastMessageBySender.remove(message.origin());
            lastMessageBySender.put(message.origin(), message);
        }
    }

    /** What is to be stored of what it has forgotten. */
    List<SenderEvicted> unstoredEvictions() {
        return List.copyOf(unstoredEvictions);
    }

    /** Whether it has forgotten some sender, and that is not stored. */
    public boolean hasUnstoredEvictions() {
        return !unstoredEvictions.isEmpty();
    }

    /** So many of them are stored. */
    void onEvictionsStored(int count) {
        unstoredEvictions.subList(0, count).clear();
    }

    /** How many senders it remembers. */
    int senderCount() {
        return lastMessageBySender.size();
    }

    /** All that is to be stored with the state. */
    List<DeliveryEntry> allEntries() {
        List<DeliveryEntry> entries = new ArrayList<>();
        if (highestEvictedNumber > 0) {
            entries.add(new EvictionWatermark(highestEvictedNumber));
        }
        entries.addAll(lastMessageBySender.values());
        return entries;
    }
}
