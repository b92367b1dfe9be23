package dev.muster.entities.delivery;

import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entityapi.codec.Cbor;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** Sends messages to random entities, with no effects and no follow-up messages. */
final class RandomMessageWorkload implements DeliveryWorkload {
    @Override
    public List<Letter> act(int entity, Random random) {
        return List.of(new Letter(random.nextInt(DeliverySimulation.ENTITIES), "hello"));
    }

    @Override
    public EncodedReply handle(int entity, Object content) {
        return EncodedReply.success(Cbor.EMPTY);
    }

    @Override
    public @Nullable List<Letter> answered(int entity, Object content, EncodedReply answer) {
        return null;
    }

    @Override
    public List<Letter> calm(int entity) {
        return List.of();
    }

    @Override
    public @Nullable String judge() {
        return null;
    }
}
