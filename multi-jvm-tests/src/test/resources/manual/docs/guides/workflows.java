class Context {
    Node node;
    Payments payments;
}

interface Payments {
    CompletionStage<String> charge(String key, long cents);

    CompletionStage<Void> refund(String key, String chargeKey);
}

class Purchase extends Workflow<Purchase, Purchase.Plan> {
    record Plan(long cents) {}
}
