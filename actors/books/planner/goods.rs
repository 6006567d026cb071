//! Plans the stock of a sale: what leaves its sales orders, what is delivered, and what comes back.

use jiff::civil::Date;

use super::books::{PostingKind, SalePosting};
use super::lines::{GoodsCount, SaleLine, count_goods, describe_goods, intersect, subtract, to_lines};
use super::sale::GoodsFate;
use super::{QuestionTopic, SalePlan, SalePlanner};

pub(super) const STOCK: &str = "Stock to correct";

impl<'p> SalePlanner<'p> {
    pub(super) fn plan_goods(self) -> Option<SalePlan> {
        let Self { sale, books, erp, .. } = self;
        if !erp.has_sales_orders || !books.is_invoiced() {
            return None;
        }
        if let Some(plan) = self.plan_shipment().or_else(|| self.plan_ending(sale.cancelled?)) {
            return Some(plan);
        }
        if sale.withdrawals.is_none() {
            return self.ask_about_unnamed_goods(sale.shipped?);
        }
        (self.plan_reduction())
            .or_else(|| self.plan_delivery(sale.shipped?))
            .or_else(|| self.plan_return())
            .or_else(|| self.ask_about_return())
    }

    fn list_undelivered(self) -> impl Iterator<Item = &'p SalePosting> {
        self.books.list_sales_orders().filter(|order| !self.books.has_for(PostingKind::Delivery, order))
    }

    fn count_posted(self, kinds: &[PostingKind]) -> GoodsCount {
        count_goods(self.books.0.iter().filter(|one| kinds.contains(&one.kind)).flat_map(|one| &one.lines))
    }

    fn list_withdrawn(self, fates: &[GoodsFate]) -> impl Iterator<Item = &'p SaleLine> {
        let all = self.sale.withdrawals.iter().flatten();
        all.filter(move |one| fates.contains(&one.fate)).map(|one| &one.line)
    }

    /// Returns the goods that are to leave, or have left and are not known to be back, by our postings.
    fn count_booked_out(self, ended: &[PostingKind]) -> GoodsCount {
        let ordered =
            self.books.list_sales_orders().flat_map(|order| to_lines(self.books.count_ordered(order)));
        let all: Vec<SaleLine> =
            ordered.chain(to_lines(self.count_posted(&[PostingKind::OwnDelivery]))).collect();
        subtract(&count_goods(&all), &self.count_posted(ended))
    }

    /// Returns the goods of the order without those that have these fates.
    fn count_wanted(self, fates: &[GoodsFate]) -> GoodsCount {
        subtract(&count_goods(&self.sale.lines), &count_goods(self.list_withdrawn(fates)))
    }

    /// Returns the goods that are booked as leaving for good, and that the customer does not keep.
    fn count_surplus(self, fates: &[GoodsFate]) -> GoodsCount {
        use PostingKind::{PartReturn, Return, Waiver};
        subtract(&self.count_booked_out(&[Return, PartReturn, Waiver]), &self.count_wanted(fates))
    }

    /// Returns the goods that have left, by our postings.
    fn count_delivered(self) -> GoodsCount {
        let delivered =
            self.books.list_sales_orders().flat_map(|order| to_lines(self.books.count_delivered(order)));
        count_goods(
            &delivered.chain(to_lines(self.count_posted(&[PostingKind::OwnDelivery]))).collect::<Vec<_>>(),
        )
    }

    /// Posts goods that have left, or records them if that was before the go-live.
    fn post_since_go_live(self, day: Date, posting: SalePosting) -> SalePlan {
        if self.is_before_go_live(day) { SalePlan::Record(vec![posting]) } else { SalePlan::post(posting) }
    }

    /// Delivers what has left before the day of the last shipment. If the ERP cannot deliver a part, it waits for that day.
    fn plan_shipment(self) -> Option<SalePlan> {
        let Self { sale, books, erp, .. } = self;
        sale.withdrawals.as_ref()?;
        self.list_shipped_before(sale.shipped).into_iter().find_map(|(day, shipped)| {
            let due = subtract(&shipped, &self.count_delivered());
            self.list_undelivered().filter(|order| books.is_billed(order)).find_map(|order| {
                let waiting = books.count_undelivered(order);
                let taken = Some(intersect(&waiting, &due)).filter(|taken| !taken.is_empty())?;
                let draft = |kind| self.draft(kind, "", day.max(order.day)).concerning(order);
                let posting = if taken == waiting {
                    draft(PostingKind::Delivery)
                } else {
                    let so_far = [to_lines(books.count_delivered(order)), to_lines(taken.clone())].concat();
                    let part = erp.can_deliver_some.then(|| draft(PostingKind::PartDelivery))?;
                    SalePosting { goods: to_lines(count_goods(&so_far)), ..part.with_lines(to_lines(taken)) }
                };
                Some(self.post_since_go_live(day, posting))
            })
        })
    }

    /// Ends the sales orders of a sale that was cancelled before all of it had left.
    fn plan_ending(self, day: Date) -> Option<SalePlan> {
        self.sale.shipped.is_none().then_some(())?;
        let Some(order) = self.list_undelivered().next() else {
            let (day, shipped) =
                self.list_shipped_before(None).pop().filter(|_| self.sale.withdrawals.is_some())?;
            return self.ask_about_delivery(subtract(&shipped, &self.count_delivered()), day);
        };
        if self.books.has_for(PostingKind::PartDelivery, order) {
            return self
                .reduce(order, self.books.count_undelivered(order))
                .or_else(|| self.plan_delivery(day));
        }
        Some(SalePlan::post(self.draft(PostingKind::Closing, "", day).concerning(order)))
    }

    fn plan_reduction(self) -> Option<SalePlan> {
        // Goods that the source has taken back have left first.
        let surplus = self.count_surplus(&[GoodsFate::Unsent]);
        // The oldest comes first, so that a reduction that a restore has lost meets the same sales order again.
        let mut orders = self.list_undelivered();
        orders.find_map(|order| self.reduce(order, intersect(&self.books.count_undelivered(order), &surplus)))
    }

    pub(super) fn reduce(self, order: &SalePosting, taken: GoodsCount) -> Option<SalePlan> {
        let ordered = self.books.count_ordered(order);
        let left = taken.iter().map(|(sku, quantity)| (sku.clone(), ordered[sku] - quantity)).collect();
        let reason = format!(
            "does not ship {}: take that off sales order {} in the ERP",
            describe_goods(&taken),
            order.number
        );
        let reduction = self.draft(PostingKind::Reduction, "", self.sale.changed).concerning(order);
        let reduction = SalePosting { goods: to_lines(left), ..reduction.with_lines(to_lines(taken)) };
        (!reduction.lines.is_empty()).then(|| {
            if self.erp.can_reduce {
                SalePlan::post(reduction)
            } else {
                SalePlan::ask(QuestionTopic::Stock, STOCK, reason, vec![reduction])
            }
        })
    }

    fn plan_delivery(self, day: Date) -> Option<SalePlan> {
        let Some(order) = self.list_undelivered().next() else {
            // Its sales order was closed before it shipped, or a clerk has invoiced it without one.
            let missing = subtract(&self.count_wanted(&[GoodsFate::Unsent]), &self.count_booked_out(&[]));
            return self.record_old_shipments(&missing).or_else(|| self.ask_about_delivery(missing, day));
        };
        let delivery = self.draft(PostingKind::Delivery, "", day.max(order.day)).concerning(order);
        let is_done = self.books.has_for(PostingKind::PartDelivery, order)
            && self.books.count_undelivered(order).is_empty();
        Some(if is_done { SalePlan::Record(vec![delivery]) } else { self.post_since_go_live(day, delivery) })
    }

    /// Records those of the `missing` goods that have left before the go-live.
    fn record_old_shipments(self, missing: &GoodsCount) -> Option<SalePlan> {
        let (day, shipped) = self.list_shipped_before(Some(self.sale.since?)).pop()?;
        let old = Some(intersect(missing, &subtract(&shipped, &self.count_delivered())))
            .filter(|old| !old.is_empty())?;
        let delivery = self.draft(PostingKind::OwnDelivery, "", day).with_lines(to_lines(old));
        self.is_before_go_live(day).then(|| SalePlan::Record(vec![delivery]))
    }

    fn ask_about_delivery(self, missing: GoodsCount, day: Date) -> Option<SalePlan> {
        let reason = format!(
            "has shipped {} without a sales order: take that out of stock in the ERP",
            describe_goods(&missing)
        );
        let answer = vec![self.draft(PostingKind::OwnDelivery, "", day).with_lines(to_lines(missing))];
        (!answer[0].lines.is_empty()).then(|| {
            if self.is_before_go_live(day) {
                SalePlan::Record(answer)
            } else {
                SalePlan::ask(QuestionTopic::Stock, STOCK, reason, answer)
            }
        })
    }

    fn plan_return(self) -> Option<SalePlan> {
        use PostingKind::{GoodsBack, PartReturn, Return, Waiver};
        let (said, stated) =
            (self.count_posted(&[GoodsBack]), count_goods(self.list_withdrawn(&[GoodsFate::Returned])));
        // A person and the source may speak of the same goods.
        let back = count_goods(&[to_lines(subtract(&said, &stated)), to_lines(stated)].concat());
        let by_hand = count_goods(
            self.books.list(Waiver).filter(|one| one.fact == "returned").flat_map(|one| &one.lines),
        );
        let due = subtract(&subtract(&back, &self.count_posted(&[Return, PartReturn])), &by_hand);
        let days = self
            .sale
            .withdrawals
            .iter()
            .flatten()
            .filter(|one| one.fate == GoodsFate::Returned && due.contains_key(&one.line.sku));
        let day = days.map(|one| one.day).chain(self.books.list(GoodsBack).map(|one| one.day)).max()?;
        // Goods come back to a sales order that existed when they were refunded, which a restore does not change.
        let refunded = self.sale.withdrawals.iter().flatten().filter(|one| due.contains_key(&one.line.sku));
        let (refunded_on, mut orders) =
            (refunded.map(|one| one.day).max(), self.books.list_sales_orders().rev().collect::<Vec<_>>());
        orders.sort_by_key(|order| refunded_on.is_some_and(|day| order.day > day));
        let planned = orders.into_iter().find_map(|order| {
            let returns = || self.books.list_for(Return, order).chain(self.books.list_for(PartReturn, order));
            let (ordered, returned) =
                (self.books.count_ordered(order), count_goods(returns().flat_map(|one| &one.lines)));
            let taken = intersect(&subtract(&self.books.count_delivered(order), &returned), &due);
            let so_far = taken
                .iter()
                .map(|(sku, now)| (sku.clone(), now + returned.get(sku).copied().unwrap_or_default()));
            let kind = if self.erp.can_return_some { PartReturn } else { Return };
            let posting = SalePosting {
                goods: to_lines(so_far.collect()),
                ..self.draft(kind, "", day).concerning(order).with_lines(to_lines(taken.clone()))
            };
            let is_possible = self.erp.can_return_some || self.erp.can_return_all && taken == ordered;
            (is_possible && !taken.is_empty()).then_some(posting)
        });
        let left = intersect(&due, &self.count_out_for_good());
        let reason = format!("got back {}: put that into stock in the ERP", describe_goods(&left));
        let answer = vec![self.draft(Waiver, "", day).for_fact("returned").with_lines(to_lines(left))];
        match planned {
            _ if answer[0].lines.is_empty() => None,
            _ if self.is_before_go_live(day) => Some(SalePlan::Record(answer)),
            Some(posting) => Some(SalePlan::post(posting)),
            None => Some(SalePlan::ask(QuestionTopic::Stock, STOCK, reason, answer)),
        }
    }

    /// Returns the goods that are delivered and not back in stock.
    fn count_out_for_good(self) -> GoodsCount {
        let waiting: Vec<SaleLine> =
            self.list_undelivered().flat_map(|order| to_lines(self.books.count_undelivered(order))).collect();
        subtract(
            &self.count_booked_out(&[PostingKind::Return, PostingKind::PartReturn]),
            &count_goods(&waiting),
        )
    }

    fn ask_about_return(self) -> Option<SalePlan> {
        let Self { sale, books, .. } = self;
        let (cause, what, doubtful) = if sale.cancelled.is_some() {
            let out =
                self.count_booked_out(&[PostingKind::Return, PostingKind::PartReturn, PostingKind::Waiver]);
            let kept = count_goods(self.list_withdrawn(&[GoodsFate::Kept]));
            ("Cancelled after shipping", "was cancelled after it was shipped", subtract(&out, &kept))
        } else {
            let gone = self.count_surplus(&[GoodsFate::Unsent, GoodsFate::Returned, GoodsFate::Unknown]);
            (
                "Goods that may come back",
                "has goods that were refunded or removed after they were shipped",
                gone,
            )
        };
        let doubtful = intersect(&doubtful, &self.count_out_for_good());
        let days = sale.withdrawals.iter().flatten().map(|one| one.day);
        let is_old = books.list(PostingKind::Edit).chain(books.list(PostingKind::Credit)).next().is_none()
            && days.chain(sale.cancelled).max().is_some_and(|day| self.is_before_go_live(day));
        let reason = format!("{what}: do {} come back?", describe_goods(&doubtful));
        let answer = vec![self.draft(PostingKind::Waiver, "", sale.changed).with_lines(to_lines(doubtful))];
        (!answer[0].lines.is_empty()).then(|| {
            if is_old {
                SalePlan::Record(answer)
            } else {
                SalePlan::ask(QuestionTopic::Return, cause, reason, answer)
            }
        })
    }

    /// A source that does not name the goods leaves all stock to a person, who is asked again after each further refund.
    fn ask_about_unnamed_goods(self, day: Date) -> Option<SalePlan> {
        let fact = format!("stock/{}", self.sale.refunds.len());
        let order = self.books.list_sales_orders().next().filter(|_| !self.books.has_note(&fact))?;
        let deliveries =
            self.list_undelivered().map(|order| self.draft(PostingKind::Delivery, "", day).concerning(order));
        let answer = deliveries.chain([self.draft(PostingKind::Note, "", day).for_fact(&fact)]).collect();
        let reason = format!(
            "has goods that were left out, cancelled or sent back: book the stock for sales order {} in the ERP",
            order.number
        );
        Some(SalePlan::ask(QuestionTopic::Stock, STOCK, reason, answer))
    }
}
