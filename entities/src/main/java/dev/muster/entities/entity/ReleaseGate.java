package dev.muster.entities.entity;

import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.RolloutGuard;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Delays a write whose outbox messages, reminders or stored replies another release could not read. Events and states
 * are checked when they are encoded.
 */
public final class ReleaseGate {
    private ReleaseGate() {}

    /**
     * Checks the messages and reminders that a handler created. Those that are only stored again were checked before.
     *
     * @throws ReleaseMismatchException when the write has to wait until the rollout is over
     */
    static void checkRequests(EntityTypeContext typeContext, List<DeliveryEntry> requested) {
        RolloutGuard rollout = typeContext.rollout();
        if (!rollout.hasOtherReleases()) {
            return;
        }
        String type = typeContext.typeName();
        for (DeliveryEntry entry : requested) {
            if (entry instanceof DeliveryEntry.OutgoingMessage message) {
                rollout.requireReadableRequest(type, message.to().type(), message.message());
            } else if (entry instanceof DeliveryEntry.Reminder reminder) {
                rollout.requireReadableRequest(type, type, reminder.request());
            }
        }
    }

    /**
     * Checks the stored reply among a write's changes to the delivery state.
     *
     * @param requestType the class of the request whose reply is stored; null if there is none
     * @throws ReleaseMismatchException when the write has to wait until the rollout is over
     */
    static void checkReply(EntityTypeContext typeContext, DeliveryRecord changes, @Nullable Class<?> requestType) {
        if (requestType != null && typeContext.rollout().hasOtherReleases()) {
            String requestName = WireNames.nameOf(requestType); // Renewed replies may be those of other requests.
            changes.replies().stream()
                    .filter(storedReply -> storedReply.requestName().equals(requestName))
                    .forEach(storedReply -> checkReply(typeContext, requestType, storedReply.answer()));
            for (DeliveryEntry entry : changes.entries()) {
                if (entry instanceof DeliveryEntry.HandledMessage handled) {
                    checkReply(typeContext, requestType, handled.answer());
                }
            }
        }
    }

    private static void checkReply(EntityTypeContext typeContext, Class<?> request, EncodedReply answer) {
        if (answer.status() == ReplyStatus.SUCCESS) {
            typeContext.rollout().requireReadableReply(typeContext.protocol(), request, answer.value());
        }
    }

    /** Returns whether every release can read a deferred reply. */
    public static boolean isReadableReply(EntityTypeContext typeContext, Class<?> request, EncodedReply answer) {
        try {
            checkReply(typeContext, request, answer);
            return true;
        } catch (ReleaseMismatchException unreadable) {
            return false;
        }
    }
}
