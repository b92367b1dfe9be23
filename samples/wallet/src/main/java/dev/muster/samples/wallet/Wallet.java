package dev.muster.samples.wallet;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.kafka.Kafka;
import dev.muster.runtime.Node;
import dev.muster.runtime.source.Start;
import dev.muster.runtime.source.UnreadableRecord;
import java.util.Map;

/** Connects the accounts to Kafka. A payment's key is the account's id, and its value a number of cents. */
public final class Wallet {
    private Wallet() {}

    /** Returns a node builder for Kafka client settings, such as {@code bootstrap.servers}. */
    public static Node.Builder nodeBuilder(Map<String, ?> settings) {
        return Node.named("wallet")
                .entity(Account.class, Account::new)
                .source(
                        "payments",
                        Kafka.topic("payments", settings).from(Start.EARLIEST),
                        (record, to) -> to.send(Account.class, record.key(), parse(record.text())),
                        Kafka.deadLetters("failed-payments", settings))
                .consumer("bookings", Account.class, Kafka.sink("bookings", settings, event -> toJson(event.event())));
    }

    private static byte[] toJson(Account.Booked booked) {
        return ("{\"cents\":" + booked.cents() + ",\"balance\":" + booked.balance() + "}").getBytes(UTF_8);
    }

    private static Account.Pay parse(String text) {
        if (!text.matches("-?[0-9]{1,9}")) {
            throw new UnreadableRecord("the value is not a number of cents");
        }
        return new Account.Pay(Integer.parseInt(text));
    }
}
