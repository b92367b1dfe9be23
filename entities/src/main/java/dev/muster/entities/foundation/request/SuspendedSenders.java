package dev.muster.entities.foundation.request;

/**
 * The entities of Muster's own that send only for as long as the application declares them, and that a release does not
 * declare. Their stored messages wait, so they are no work that the release has to finish.
 */
public interface SuspendedSenders {
    SuspendedSenders NONE = sender -> false;

    boolean contains(EntityName sender);

    /** Reports the messages of a sender that cannot report them itself, because the release lacks its type. */
    default void onMessagesFound(EntityName sender, int count) {}
}
