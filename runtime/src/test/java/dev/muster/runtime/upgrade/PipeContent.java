package dev.muster.runtime.upgrade;

import dev.muster.runtime.Node;
import dev.muster.runtime.upgrade.FolderContent.Action;
import dev.muster.runtime.upgrade.FolderContent.Handle;
import dev.muster.runtime.upgrade.FolderContent.Place;

/**
 * Entities whose activation has restarted a pipe that is still running. Added by bd94942b2. They have been erased before,
 * which gives a durable state a pipe epoch.
 */
final class PipeContent implements StoreContent {
    private final FolderContent folders;

    PipeContent(FolderContent folders) {
        this.folders = folders;
    }

    @Override
    public void register(Node.Builder builder) {}

    @Override
    public void write(Node node) {
        for (Place place : Place.values()) {
            Handle entity = folders.find(node, place, "piping");
            entity.note("erased");
            entity.run(Action.ERASE);
            entity.note(FolderContent.DOWNLOADING);
            entity.passivate();
            entity.note("restarted");
            entity.awaitStored("muster-restarted ");
        }
        folders.find(node, Place.STATE, "piping").awaitStored("muster-pipes ");
    }
}
