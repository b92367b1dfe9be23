package dev.muster.cassandra;

import com.sun.tools.attach.AttachNotSupportedException;
import com.sun.tools.attach.VirtualMachine;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.management.JMException;
import javax.management.MBeanOperationInfo;
import javax.management.MBeanParameterInfo;
import javax.management.MBeanServerConnection;
import javax.management.Notification;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import org.jspecify.annotations.Nullable;

/** Does what {@code nodetool} does, to a server that this JVM has started. Every method waits for the result. */
public final class Nodetool {
    private static final String STORAGE = "org.apache.cassandra.db:type=StorageService";
    private static final String[] ALL_TABLES = {};

    private static final int REPAIR_SILENCE_MINUTES = 3;

    /** The ordinals of the server's progress events. */
    private static final Integer REPAIR_FAILED = 2;

    private static final Integer REPAIR_SUCCEEDED = 4;

    private final long pid;

    public Nodetool(long pid) {
        this.pid = pid;
    }

    public void flush(String keyspace) {
        invoke(STORAGE, "forceKeyspaceFlush", keyspace, ALL_TABLES);
    }

    /** Flushes the keyspace, and then compacts it. */
    public void compact(String keyspace) {
        flush(keyspace);
        invoke(STORAGE, "forceKeyspaceCompaction", false, keyspace, ALL_TABLES);
    }

    /** Flushes a table and marks its files as an incremental repair would, which a single server cannot run. */
    public void markRepaired(String keyspace, String table) {
        flush(keyspace);
        invoke(STORAGE, "mutateSSTableRepairedState", true, false, keyspace, List.of(table));
    }

    public void snapshot(String keyspace, String name) {
        invoke(STORAGE, "takeSnapshot", name, Map.of(), new String[] {keyspace});
    }

    /** Loads a table's files from a directory, and leaves them there. */
    public void importTable(String keyspace, String table, String directory) {
        Object failed = invoke(
                "org.apache.cassandra.db:type=Tables,keyspace=" + keyspace + ",table=" + table,
                "importNewSSTables",
                Set.of(directory),
                true,
                true,
                true,
                true,
                true,
                false,
                true);
        if (!List.of().equals(failed)) {
            throw new IllegalStateException("Failed to import " + failed);
        }
    }

    /** Runs a full repair of the keyspace. */
    public void repair(String keyspace) throws InterruptedException {
        BlockingQueue<Notification> progress = new LinkedBlockingQueue<>();
        try (JMXConnector connector = connect()) {
            connector
                    .getMBeanServerConnection()
                    .addNotificationListener(
                            new ObjectName(STORAGE), (notification, unused) -> progress.add(notification), null, null);
            Object command = invoke(STORAGE, "repairAsync", keyspace, Map.of("incremental", "false"));
            while (true) {
                Notification next = progress.poll(REPAIR_SILENCE_MINUTES, TimeUnit.MINUTES);
                Object type = next != null
                                && next.getSource().equals("repair:" + command)
                                && next.getUserData() instanceof Map<?, ?> data
                        ? data.get("type")
                        : null;
                if (next == null || REPAIR_FAILED.equals(type)) {
                    throw new IllegalStateException(
                            "The repair failed: " + (next == null ? "no progress" : next.getMessage()));
                } else if (REPAIR_SUCCEEDED.equals(type)) {
                    return;
                }
            }
        } catch (IOException | JMException | AttachNotSupportedException failed) {
            throw new IllegalStateException("Failed to repair " + keyspace, failed);
        }
    }

    /** Finds the operation by its name and the number of its parameters. */
    private @Nullable Object invoke(String bean, String operation, Object... arguments) {
        try (JMXConnector connector = connect()) {
            MBeanServerConnection server = connector.getMBeanServerConnection();
            ObjectName name = new ObjectName(bean);
            MBeanOperationInfo found = Arrays.stream(server.getMBeanInfo(name).getOperations())
                    .filter(info -> info.getName().equals(operation) && info.getSignature().length == arguments.length)
                    .findFirst()
                    .orElseThrow();
            return server.invoke(
                    name,
                    operation,
                    arguments,
                    Arrays.stream(found.getSignature())
                            .map(MBeanParameterInfo::getType)
                            .toArray(String[]::new));
        } catch (IOException | JMException | AttachNotSupportedException failed) {
            throw new IllegalStateException("Failed to run " + operation + " on Cassandra", failed);
        }
    }

    @SuppressWarnings("BanJNDI") // The address is that of the agent in a server that this build has started.
    private JMXConnector connect() throws IOException, AttachNotSupportedException {
        VirtualMachine server = VirtualMachine.attach(Long.toString(pid));
        try {
            return JMXConnectorFactory.connect(new JMXServiceURL(server.startLocalManagementAgent()));
        } finally {
            server.detach();
        }
    }
}
