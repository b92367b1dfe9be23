package dev.muster.sharding.entity;

import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.Rollout;
import dev.muster.sharding.delivery.LedgerEntry;
import dev.muster.sharding.delivery.LedgerPart;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.Verdict;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Holds back a write whose messages, reminders or replies another release could not read. Events and states are checked when they are encoded. */
final class ReleaseGate {
    private ReleaseGate() {}

    /**
     * Checks the messages and reminders that a handler created. Those that are only stored again were checked before.
     *
     * @throws NotYet when the write has to wait until the rollout is over
     */
    static void checkRequests(Hosting hosting, List<LedgerEntry> requested) {
        Rollout rollout = hosting.rollout();
        if (!rollout.hasOtherReleases()) {
            return;
        }
        String type = hosting.typeName();
        for (LedgerEntry entry : requested) {
            if (entry instanceof LedgerEntry.Outgoing message) {
                rollout.requireReadableRequest(type, message.to().type(), message.message());
            } else if (entry instanceof LedgerEntry.Reminder reminder) {
                rollout.requireReadableRequest(type, type, reminder.request());
            }
        }
    }

    /**
     * Checks the reply among the new ledger entries of a write.
     *
     * @param repliesTo the class of the request whose reply is stored; null if none is
     * @throws NotYet when the write has to wait until the rollout is over
     */
    static void checkReply(Hosting hosting, LedgerPart written, @Nullable Class<?> repliesTo) {
        if (repliesTo != null && hosting.rollout().hasOtherReleases()) {
            written.answers().forEach(answered -> checkReply(hosting, repliesTo, answered.answer()));
            for (LedgerEntry entry : written.entries()) {
                if (entry instanceof LedgerEntry.Incoming incoming) {
                    checkReply(hosting, repliesTo, incoming.answer());
                }
            }
        }
    }

    private static void checkReply(Hosting hosting, Class<?> request, Answer answer) {
        if (answer.verdict() == Verdict.SUCCESS) {
            hosting.rollout().requireReadableReply(hosting.protocol(), request, answer.value());
        }
    }
}
