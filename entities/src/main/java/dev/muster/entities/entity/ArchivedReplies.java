package dev.muster.entities.entity;

import dev.muster.entities.archive.ReplyArchive;
import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.delivery.ArchiveLookup;
import dev.muster.entities.delivery.StoredReplies;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.lifecycle.StoreResult;
import dev.muster.entities.storage.EntityStorage;
import org.jspecify.annotations.Nullable;

/** Connects an instance to its {@link ReplyArchive}. Only an instance that has or needs an archive has one of these. */
record ArchivedReplies(EntityInstance instance, ReplyArchive archive) {
    /** Must be called when the instance has no uncommitted changes. Returns null if it needs no archive. */
    static @Nullable ArchivedReplies openIfNeeded(EntityInstance instance) {
        StoredReplies replies = repliesOf(instance);
        if (replies == null || (replies.head() == null && !replies.needsArchiving())) {
            return null;
        }
        EntityMailbox mailbox = instance.mailbox();
        ReplyArchive archive = new ReplyArchive(
                replies,
                mailbox.name(),
                instance.storage().store(),
                step -> mailbox.tell(new EntityStorage.Continuation(instance.storage(), step)));
        if (instance.storage().isErased()) {
            archive.archiveMarksFirst();
        }
        return new ArchivedReplies(instance, archive);
    }

    private static @Nullable StoredReplies repliesOf(EntityInstance instance) {
        DeliveryTracker tracker = instance.trackerIfPresent();
        return tracker == null ? null : tracker.replies();
    }

    /** Returns false once a process has been erased, which its instance outlives. */
    boolean isCurrent() {
        return archive.belongsTo(repliesOf(instance));
    }

    boolean mustWait(RequestDelivery delivery) {
        return delivery.key() instanceof IdempotencyKey key && isCurrent() && !archive.isReady(key);
    }

    /** Returns the request to the head of the queue. The entity handles nothing until the archive is ready for it. */
    void await(RequestDelivery delivery, IdempotencyKey key) {
        EntityMailbox mailbox = instance.mailbox();
        mailbox.putBack(delivery);
        mailbox.lifecycle().onWriteStarted();
        archive.prepare(
                key,
                () -> mailbox.lifecycle().onWaitEnded(),
                cause -> mailbox.tell(new EntityStorage.Report(instance.storage(), StoreResult.FAILED, cause)));
    }

    ArchiveLookup find(IdempotencyKey key) {
        return isCurrent() ? archive.find(key) : ArchiveLookup.NEW_KEY;
    }
}
