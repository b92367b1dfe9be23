package dev.muster.sharding.routing;

import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.request.WireFields;
import dev.muster.sharding.routing.ControlMessage.DrainShard;
import dev.muster.sharding.routing.ControlMessage.HandOffPrepared;
import dev.muster.sharding.routing.ControlMessage.HandOffWithdrawn;
import dev.muster.sharding.routing.ControlMessage.LocateShard;
import dev.muster.sharding.routing.ControlMessage.PrepareHandOff;
import dev.muster.sharding.routing.ControlMessage.ShardLocated;
import dev.muster.sharding.routing.ControlMessage.ShardReleased;
import java.util.List;

/** What nodes tell each other about the owners of shards, as frames. */
final class ControlFrames {
    private static final int MOST_SHARDS = 65_536;

    private ControlFrames() {}

    static String manifest(ControlMessage control) {
        if (control instanceof LocateShard) {
            return "OB";
        } else if (control instanceof ShardLocated) {
            return "OO";
        } else if (control instanceof DrainShard) {
            return "OC";
        } else if (control instanceof ShardReleased) {
            return "OR";
        } else if (control instanceof PrepareHandOff) {
            return "HP";
        } else if (control instanceof HandOffPrepared) {
            return "HD";
        } else if (control instanceof HandOffWithdrawn) {
            return "HW";
        }
        throw new AssertionError("unhandled " + control);
    }

    static void write(ControlMessage control, FrameWriter out) {
        out.string(control.type());
        if (control instanceof LocateShard question) {
            out.varint(question.shard()).varint(question.attempt()).node(question.from());
        } else if (control instanceof ShardLocated located) {
            out.varint(located.shard())
                    .varint(located.attempt())
                    .node(located.owner())
                    .varint(located.epoch());
        } else if (control instanceof DrainShard drain) {
            out.varint(drain.shard()).node(drain.owner()).varint(drain.epoch()).varint(drain.round());
        } else if (control instanceof ShardReleased released) {
            out.varint(released.shard()).node(released.owner()).varint(released.epoch());
        } else if (control instanceof PrepareHandOff prepare) {
            write(prepare.shards(), out).varint(prepare.round());
        } else if (control instanceof HandOffPrepared prepared) {
            write(prepared.shards(), out).varint(prepared.round());
        } else if (control instanceof HandOffWithdrawn withdrawn) {
            write(withdrawn.shards(), out).varint(withdrawn.round());
        } else {
            throw new AssertionError("unhandled " + control);
        }
    }

    static ControlMessage read(FrameReader in, String manifest) {
        String type = WireFields.name(in);
        return switch (manifest) {
            case "OB" -> new LocateShard(type, WireFields.shard(in), in.varint(), in.node());
            case "OO" -> new ShardLocated(type, WireFields.shard(in), in.varint(), in.node(), in.varint());
            case "OC" -> new DrainShard(type, WireFields.shard(in), in.node(), in.varint(), in.varint());
            case "OR" -> new ShardReleased(type, WireFields.shard(in), in.node(), in.varint());
            case "HP" -> new PrepareHandOff(type, shards(in), in.varint());
            case "HD" -> new HandOffPrepared(type, shards(in), in.varint());
            case "HW" -> new HandOffWithdrawn(type, shards(in), in.varint());
            default -> throw new MalformedFrameException("unknown kind");
        };
    }

    private static FrameWriter write(List<Integer> shards, FrameWriter out) {
        out.varint(shards.size());
        shards.forEach(out::varint);
        return out;
    }

    private static List<Integer> shards(FrameReader in) {
        return WireFields.list(in, MOST_SHARDS, 1, WireFields::shard);
    }
}
