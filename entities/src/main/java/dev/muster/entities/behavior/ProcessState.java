package dev.muster.entities.behavior;

import dev.muster.entityapi.protocol.ProcessType;

/** The facts about the state of a {@linkplain ProcessType process} that storage and the wake-up schedule use. */
public interface ProcessState {
    /** Returns whether an entity has started this process as its child. */
    boolean isChildOf(String type, String id);

    boolean isFinished();

    /** Returns the latest first attempt of a keyed request that has waited for the end, or 0. Its reply may not be stored. */
    long keyedRunMillis();

    /** Returns whether a request is one that every process has, and not one of the application. */
    boolean isOwnRequest(Object request);

    /** Returns whether a call is in progress, which a recovered process has to repeat. */
    boolean isAwaitingCall();

    /** Returns whether this state is stored only when all members can read patches. */
    boolean allowsPatches();

    /** Returns the number of branches of the current step, each of which causes writes. */
    int branchCount();

    /** Returns whether listings show the same status for both states. */
    boolean hasSameStatusAs(ProcessState other);
}
