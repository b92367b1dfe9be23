package dev.muster.sharding.delivery;

import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.RequestKey;

/**
 * A request that was answered, and is not to run again.
 *
 * @param request the wire name of the request
 * @param atMillis when it was answered
 */
public record Answered(RequestKey key, String request, long atMillis, Answer answer) {
    /** About how many bytes it takes. */
    int size() {
        return 100
                + 2 * key.text().length()
                + answer.text().length()
                + answer.value().size();
    }
}
