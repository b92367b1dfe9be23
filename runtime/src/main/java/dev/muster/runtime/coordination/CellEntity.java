package dev.muster.runtime.coordination;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;

/**
 * The entity that stores one {@link CellState}. Reads are served from memory, which is safe because no other instance
 * can have written while this node holds its lease.
 */
@Wire("muster-cell")
final class CellEntity extends DurableEntity<CellEntity, CellState> {
    @Wire("Read")
    record Read() implements Request<CellEntity, CellState.Content> {}

    @Wire("Write")
    record Write(long writer, CellState.Content next) implements Request<CellEntity, CellState.WriteResult> {}

    CellEntity() {
        super(CellState.EMPTY);
        on(Read.class, read -> reply(state().content()));
        on(Write.class, write -> {
            CellState next = state().applyWrite(write.writer(), write.next());
            CellState.WriteResult result =
                    next.resultOfWrite(write.writer(), write.next().version());
            return next.equals(state()) ? reply(result) : save(next).thenReply(stored -> result);
        });
    }
}
