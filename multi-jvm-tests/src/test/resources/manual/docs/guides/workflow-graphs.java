class Context {
    Payments payments;
    Mailer mailer;
}

interface Payments {
    CompletionStage<String> charge(String key, long cents);

    CompletionStage<Void> refund(String key, String chargeKey);
}

interface Mailer {
    CompletionStage<Void> send(String key, String to);
}

class Purchase extends Workflow<Purchase, Purchase.Plan> {
    record Plan(String customer, long cents) {}
}

class Courier extends Entity<Courier> {
    record Assign(String order) implements Request<Courier, Void> {}
}

class CourierSearch extends Workflow<CourierSearch, CourierSearch.Plan> {
    record Plan(List<String> couriers) {
        String current() {
            return couriers.get(0);
        }
    }
}
