package dev.muster.entities.delivery;

import dev.muster.entities.foundation.request.EncodedReply;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * The application logic of the entities in a {@link DeliverySimulation}. The state change made by a call is stored in
 * the same write as the messages that it returns.
 */
interface DeliveryWorkload {
    record Letter(int to, Object content) {}

    /** Simulates an external request or a timer at an entity, and returns the messages to send. */
    List<Letter> act(int entity, Random random);

    /** Handles a message and returns the reply. */
    EncodedReply handle(int entity, Object content);

    /**
     * Handles the reply to one of the entity's messages. Returns the messages to send, or null if the entity ignores
     * the reply.
     */
    @Nullable
    List<Letter> answered(int entity, Object content, EncodedReply answer);

    /** Retries failed work without starting anything new. Called once fault injection has stopped. */
    List<Letter> calm(int entity);

    /** Checks the final state and returns a description of the violation, or null if there is none. */
    @Nullable
    String judge();
}
