package dev.muster.sharding.delivery;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.delivery.LedgerEntry.Forgotten;
import dev.muster.sharding.delivery.LedgerEntry.ForgottenTo;
import dev.muster.sharding.delivery.LedgerEntry.Incoming;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.SendKey;
import dev.muster.sharding.request.SendKey.Origin;
import dev.muster.sharding.request.Verdict;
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
 * <p>Not thread safe: a {@link Ledger} owns it.
 */
@Pure
public final class Inbox {
    /** So many senders are asked at a time. */
    private static final int MOST_ASKED = 8;

    /** So many senders may have a token. Others get a new one. */
    private static final int MOST_DOUBTED = 1000;

    private final int most;
    /** The entity is waiting to be erased, so all senders are asked. */
    private boolean isDraining;
    /** Senders of messages with a lower number are asked even if there is room, as their replies have expired. */
    private long expiredBefore;

    private final Map<Origin, Incoming> last = new LinkedHashMap<>();
    private final Set<Origin> asked = new HashSet<>();
    /** The senders that an erasure does not wait for. They are still remembered, in case the erasure is abandoned. */
    private final Set<Origin> ignored = new HashSet<>();
    /** Forgotten, which is not stored yet. */
    private final List<Forgotten> forgotten = new ArrayList<>();

    /** Of the answers. */
    private long bytes;

    private long forgottenTo;
    /** The tokens of those whose message is doubted. */
    private final Map<Origin, Long> doubted = new LinkedHashMap<>();

    private long lastToken;

    /**
     * An empty one.
     *
     * @param most when it remembers more senders, it asks them
     * @param token differs from that of each other instance of the entity
     */
    Inbox(int most, long token) {
        this.most = most;
        this.lastToken = token;
    }

    /** Takes what is stored. */
    void add(LedgerEntry stored) {
        if (stored instanceof Incoming incoming) {
            Incoming before = last.remove(incoming.origin()); // it is the latest now
            last.put(incoming.origin(), incoming);
            bytes += bytesOf(incoming) - (before == null ? 0 : bytesOf(before));
            doubted.remove(incoming.origin());
            ignored.remove(incoming.origin());
        } else if (stored instanceof Forgotten old) {
            drop(old.origin());
        } else if (stored instanceof ForgottenTo to) {
            forgottenTo = Math.max(forgottenTo, to.number());
        }
    }

    private static int bytesOf(Incoming incoming) {
        return incoming.answer().value().size();
    }

    private void drop(Origin origin) {
        Incoming dropped = last.remove(origin);
        if (dropped != null) {
            ignored.remove(origin);
            bytes -= bytesOf(dropped);
            forgottenTo = Math.max(forgottenTo, dropped.number());
        }
    }

    /** What a message is answered that is not to be handled now; null if it is. */
    @Nullable
    Answer answerTo(SendKey key) {
        Incoming latest = last.get(key.origin());
        if (latest != null) {
            if (key.number() > latest.number()) {
                return null;
            }
            return key.number() == latest.number() ? latest.answer() : Answer.of(Verdict.FORGOTTEN, Verdict.HANDLED);
        }
        return key.number() <= forgottenTo ? doubt(key) : null;
    }

    private @Nullable Answer doubt(SendKey key) {
        Long token = doubted.get(key.origin());
        if (token != null && token == key.token()) {
            return null;
        }
        if (token == null) {
            if (doubted.size() == MOST_DOUBTED) {
                doubted.remove(doubted.keySet().iterator().next());
            }
            lastToken++;
            token = lastToken;
            doubted.put(key.origin(), token);
        }
        return Answer.of(Verdict.FORGOTTEN, Long.toString(token));
    }

    /** Those whose senders are to be asked now whether they are settled. */
    public List<Incoming> toAsk() {
        List<Incoming> toAsk = new ArrayList<>();
        int tooMany = last.size() - (isDraining ? 0 : bytes > Retention.MOST_BYTES ? 1 : most);
        for (Incoming next : last.values()) {
            if ((tooMany <= 0 && next.number() >= expiredBefore) || asked.size() >= MOST_ASKED) {
                break;
            }
            tooMany--;
            if (!ignored.contains(next.origin()) && asked.add(next.origin())) {
                toAsk.add(next);
            }
        }
        return toAsk;
    }

    /** The entity is to be erased: asks all senders, as nobody would know afterwards what was handled. False while there are some. */
    boolean empties() {
        isDraining = true;
        return last.size() == ignored.size();
    }

    /** Lets the erasure proceed without a sender that cannot be asked, because no member hosts its type. */
    public void ignoreForErasure(Origin origin) {
        if (last.containsKey(origin)) {
            ignored.add(origin);
        }
    }

    /** Returns whether an erasure is waiting for this inbox to become empty. */
    public boolean isDraining() {
        return isDraining;
    }

    /** Goes back to remembering senders, as no erasure is waiting anymore. */
    public void stopDraining() {
        isDraining = false;
        ignored.clear();
    }

    /** Marks the replies to older messages as expired. They are dropped once their senders have confirmed them. */
    void expireBefore(long micros) {
        expiredBefore = micros;
    }

    /** A sender that was asked has answered, or has not. */
    public void told(Incoming about, boolean isSettled) {
        asked.remove(about.origin());
        if (!about.equals(last.get(about.origin()))) {
            return;
        }
        if (isSettled) {
            drop(about.origin());
            forgotten.add(new Forgotten(about.origin()));
        } else { // others are asked before it is asked again
            last.remove(about.origin());
            last.put(about.origin(), about);
        }
    }

    /** What is to be stored of what it has forgotten. */
    List<Forgotten> forgotten() {
        return List.copyOf(forgotten);
    }

    /** Whether it has forgotten some sender, and that is not stored. */
    public boolean hasForgotten() {
        return !forgotten.isEmpty();
    }

    /** So many of them are stored. */
    void stored(int count) {
        forgotten.subList(0, count).clear();
    }

    /** How many senders it remembers. */
    int size() {
        return last.size();
    }

    /** All that is to be stored with the state. */
    List<LedgerEntry> all() {
        List<LedgerEntry> all = new ArrayList<>();
        if (forgottenTo > 0) {
            all.add(new ForgottenTo(forgottenTo));
        }
        all.addAll(last.values());
        return all;
    }
}
