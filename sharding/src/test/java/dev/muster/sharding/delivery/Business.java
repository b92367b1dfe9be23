package dev.muster.sharding.delivery;

import dev.muster.sharding.request.EncodedReply;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** What the entities of a {@link Correspondence} write about. What a call changes in one of them is stored in one write with the letters that it returns. */
interface Business {
    record Letter(int to, Object content) {}

    /** An entity is asked something from outside, or its time has come. */
    List<Letter> act(int entity, Random random);

    /** It handles a letter. */
    EncodedReply handle(int entity, Object content);

    /** It takes the answer to a letter of its own; null if it does nothing about that. */
    @Nullable
    List<Letter> answered(int entity, Object content, EncodedReply answer);

    /** Nothing goes wrong any more, and nothing new is begun: it tries again what has failed. */
    List<Letter> calm(int entity);

    /** A sentence if something is wrong at the end. */
    @Nullable
    String judge();
}
