package dev.muster.sharding.cluster.routing;

import dev.muster.entities.foundation.request.WireFields;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.cluster.placement.LoadReport;
import dev.muster.sharding.cluster.placement.ShardId;
import dev.muster.sharding.cluster.routing.ControlMessage.DrainShard;
import dev.muster.sharding.cluster.routing.ControlMessage.ForgetHomes;
import dev.muster.sharding.cluster.routing.ControlMessage.HandOffPrepared;
import dev.muster.sharding.cluster.routing.ControlMessage.HandOffWithdrawn;
import dev.muster.sharding.cluster.routing.ControlMessage.LoadReported;
import dev.muster.sharding.cluster.routing.ControlMessage.LocateShard;
import dev.muster.sharding.cluster.routing.ControlMessage.OwnerNotice;
import dev.muster.sharding.cluster.routing.ControlMessage.OwnerNotices;
import dev.muster.sharding.cluster.routing.ControlMessage.PrepareHandOff;
import dev.muster.sharding.cluster.routing.ControlMessage.QueryLoad;
import dev.muster.sharding.cluster.routing.ControlMessage.ShardLocated;
import dev.muster.sharding.cluster.routing.ControlMessage.ShardReleased;
import dev.muster.sharding.cluster.routing.ControlMessage.ShardsMoved;
import java.util.List;

/** Encodes and decodes {@link ControlMessage}s. */
final class ControlMessageCodec {
    private static final int MAX_SHARDS = 65_536;
    /** Rates are sent in tenths of a message per second. */
    private static final double RATE_SCALE = 10;

    private static final long MAX_SCALED_RATE = 1L << 48;
    private static final int MAX_ID_BYTES = 4 * LoadReport.BusiestEntity.MAX_ID_LENGTH;

    private ControlMessageCodec() {}

    static String manifest(ControlMessage control) {
        if (control instanceof LocateShard) {
            return "OB";
        } else if (control instanceof ShardLocated) {
            return "OO";
        } else if (control instanceof DrainShard) {
            return "OC";
        } else if (control instanceof ShardReleased) {
            return "OR";
        } else if (control instanceof OwnerNotices) {
            return "ON";
        } else if (control instanceof PrepareHandOff) {
            return "HP";
        } else if (control instanceof HandOffPrepared) {
            return "HD";
        } else if (control instanceof HandOffWithdrawn) {
            return "HW";
        } else if (control instanceof ForgetHomes) {
            return "HF";
        } else if (control instanceof ShardsMoved) {
            return "HM";
        } else if (control instanceof QueryLoad) {
            return "LQ";
        } else if (control instanceof LoadReported) {
            return "LR";
        }
        throw new AssertionError("unhandled " + control);
    }

    static void write(ControlMessage control, FrameWriter out) {
        out.writeString(control.type());
        if (control instanceof LocateShard locate) {
            out.writeVarint(locate.shard()).writeVarint(locate.attempt()).writeNode(locate.from());
        } else if (control instanceof ShardLocated located) {
            out.writeVarint(located.shard())
                    .writeVarint(located.attempt())
                    .writeNode(located.owner())
                    .writeVarint(located.epoch());
        } else if (control instanceof DrainShard drain) {
            out.writeVarint(drain.shard())
                    .writeNode(drain.owner())
                    .writeVarint(drain.epoch())
                    .writeVarint(drain.round());
        } else if (control instanceof ShardReleased released) {
            out.writeVarint(released.shard()).writeNode(released.owner()).writeVarint(released.epoch());
        } else if (control instanceof OwnerNotices group) {
            out.writeVarint(group.notices().size());
            group.notices().forEach(notice -> write(notice, out.writeVarint(notice instanceof DrainShard ? 1 : 0)));
        } else if (control instanceof PrepareHandOff prepare) {
            writeShards(prepare.shards(), out).writeVarint(prepare.round());
        } else if (control instanceof HandOffPrepared prepared) {
            writeShards(prepared.shards(), out).writeVarint(prepared.round());
        } else if (control instanceof HandOffWithdrawn withdrawn) {
            writeShards(withdrawn.shards(), out).writeVarint(withdrawn.round());
        } else if (control instanceof ForgetHomes forget) {
            writeShards(forget.shards(), out);
        } else if (control instanceof ShardsMoved moved) {
            writeShards(moved.shards(), out);
        } else if (control instanceof LoadReported reported) {
            writeReport(reported.report(), out);
        } else if (!(control instanceof QueryLoad)) {
            throw new AssertionError("unhandled " + control);
        }
    }

    static ControlMessage read(FrameReader in, String manifest) {
        String type = WireFields.readName(in);
        return switch (manifest) {
            case "OB" -> new LocateShard(type, WireFields.readShard(in), in.readVarint(), in.readNode());
            case "OO" ->
                new ShardLocated(type, WireFields.readShard(in), in.readVarint(), in.readNode(), in.readVarint());
            case "OC" ->
                new DrainShard(type, WireFields.readShard(in), in.readNode(), in.readVarint(), in.readVarint());
            case "OR" -> new ShardReleased(type, WireFields.readShard(in), in.readNode(), in.readVarint());
            case "ON" ->
                new OwnerNotices(
                        type, WireFields.readList(in, OwnerNotices.MAX_NOTICES, 2, ControlMessageCodec::readNotice));
            case "HP" -> new PrepareHandOff(type, readShards(in), in.readVarint());
            case "HD" -> new HandOffPrepared(type, readShards(in), in.readVarint());
            case "HW" -> new HandOffWithdrawn(type, readShards(in), in.readVarint());
            case "HF" -> new ForgetHomes(type, readShards(in));
            case "HM" -> new ShardsMoved(type, readShards(in));
            case "LQ" -> new QueryLoad(type);
            case "LR" -> new LoadReported(type, readReport(in));
            default -> throw new MalformedFrameException("unknown kind");
        };
    }

    private static OwnerNotice readNotice(FrameReader in) {
        return (OwnerNotice) read(in, in.readVarintAtMost(1) == 1 ? "OC" : "OR");
    }

    private static void writeReport(LoadReport report, FrameWriter out) {
        out.writeVarint(report.shardsInUse().size());
        for (LoadReport.ShardRate rate : report.shardsInUse()) {
            out.writeVarint(rate.shard().number()).writeVarint(Math.round(rate.perSecond() * RATE_SCALE));
        }
        LoadReport.BusiestEntity busiest = report.busiestEntity();
        out.writeVarint(busiest == null ? 0 : 1);
        if (busiest != null) {
            out.writeString(busiest.id()).writeVarint(busiest.shard().number()).writeVarint(busiest.percentOfShard());
        }
    }

    private static LoadReport readReport(FrameReader in) {
        List<LoadReport.ShardRate> rates = WireFields.readList(in, MAX_SHARDS, 2, ControlMessageCodec::readRate);
        return new LoadReport(rates, in.readVarintAtMost(1) == 0 ? null : readBusiestEntity(in));
    }

    private static LoadReport.BusiestEntity readBusiestEntity(FrameReader in) {
        return new LoadReport.BusiestEntity(
                in.readString(MAX_ID_BYTES), new ShardId(WireFields.readShard(in)), (int) in.readVarintAtMost(100));
    }

    private static LoadReport.ShardRate readRate(FrameReader in) {
        return new LoadReport.ShardRate(
                new ShardId(WireFields.readShard(in)), in.readVarintAtMost(MAX_SCALED_RATE) / RATE_SCALE);
    }

    private static FrameWriter writeShards(List<Integer> shards, FrameWriter out) {
        out.writeVarint(shards.size());
        shards.forEach(out::writeVarint);
        return out;
    }

    private static List<Integer> readShards(FrameReader in) {
        return WireFields.readList(in, MAX_SHARDS, 1, WireFields::readShard);
    }
}
