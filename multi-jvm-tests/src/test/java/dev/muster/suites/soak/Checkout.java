package dev.muster.suites.soak;

import dev.muster.sharding.Workflow;

/** Takes an item from stock and pays the order. It erases itself once no client would repeat its start. */
final class Checkout extends Workflow<Checkout, Checkout.Plan> {
    record Plan(String order, String customer, String stock) {}

    Checkout() {
        step("take", plan -> ask(Stock.class, plan.stock(), new Stock.Take()));
        step("pay", plan -> ask(Order.class, plan.order(), new Order.Pay(plan.customer())));
        forgetAfter(ShopSetup.RETRY_WINDOW);
    }
}
