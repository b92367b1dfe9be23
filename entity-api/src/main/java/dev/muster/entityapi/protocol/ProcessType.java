package dev.muster.entityapi.protocol;

import com.fasterxml.jackson.databind.JavaType;
import java.util.List;

/**
 * What an entity type declares if its entities work through steps on their own. The lower layers call such an entity a
 * process, and the workflow layer implements this interface. Immutable.
 */
public interface ProcessType {
    /** Returns the type of the stored state. */
    JavaType stateType();

    /** Returns whether the application's part of the state is an optional, which the protocol lines do not show. */
    boolean hasOptionalPlan();

    /**
     * Checks that the application's part of a state would be read back whole. The rest always is, and may be large.
     *
     * @throws dev.muster.sharding.UnserializableMessage if it would not
     */
    void requireReadable(Object state);

    /** Returns the names of the steps, in declaration order. */
    List<String> steps();

    /** Returns whether the request with a wire name starts a process. */
    boolean isStart(String requestName);

    /** Returns whether every process has the request with a wire name. None of these replaces stored data. */
    boolean isBuiltIn(String requestName);

    /** Returns whether the request with a wire name only reads the process's status, or waits for it. */
    boolean isQuery(String requestName);

    /** Returns whether the process has set a reminder for its own use. */
    boolean ownsReminder(String name);

    /** Returns whether a reminder erases the process when its retention has passed. */
    boolean isExpiry(String reminderName);

    /** Returns the reason why an operator must not discard the process's own messages and reminders. */
    String discardRefusal();
}
