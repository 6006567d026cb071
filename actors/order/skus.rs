//! Maps a shop's SKUs to the ERP's, and back. Today's table applies to a line until it is booked, and from then on it keeps its SKU.

use std::collections::BTreeMap;

use rust_decimal::Decimal;
use syncline_books::PostingKind;

use super::fields::Order;
use super::given;
use super::report::{OrderLine, OrderReport, PlacedOrder, ReportedGoods, SkuQuantity};
use super::shipments::SentShipment;
use crate::rules::{Kept, RuleResult, Text, Turn};

/// SKUs by those that they replace.
type SkuMap = BTreeMap<Text, Text>;

impl Order {
    /// Gives the report the ERP's SKUs. Returns true if that has changed it.
    pub(super) fn map_skus(&mut self, turn: &Turn<'_>) -> RuleResult<bool> {
        let Some(skus) = self.find_new_skus(turn)? else { return Ok(false) };
        self.report.edit(|report| report.rename(&skus));
        Ok(true)
    }

    /// Returns the report's order with the ERP's SKUs.
    pub(super) fn map_order(&self, turn: &Turn<'_>) -> RuleResult<Kept<PlacedOrder>> {
        let mut order = self.report.order.clone();
        if let Some(skus) = self.find_new_skus(turn)? {
            order.edit(|order| rename_lines(&mut order.lines, &skus));
        }
        Ok(order)
    }

    /// Returns the ERP's SKU for each of the shop's in the report, unless its lines have those already.
    fn find_new_skus(&self, turn: &Turn<'_>) -> RuleResult<Option<SkuMap>> {
        let is_mapped = self.report.list_lines().chain(&self.sale.lines).any(|line| line.shop_sku.is_some());
        if !is_mapped && !given::maps_skus(turn)? {
            return Ok(None);
        }
        let (mut skus, mut has_changed) = (SkuMap::new(), false);
        for line in self.report.list_lines() {
            let Some(shop_sku) = line.get_shop_sku() else { continue };
            let sku = match self.find_booked_sku(shop_sku) {
                Some(booked) => booked.clone(),
                None => given::find_erp_sku(turn, shop_sku)?.unwrap_or_else(|| shop_sku.clone()),
            };
            has_changed |= line.sku.as_ref() != Some(&sku);
            skus.insert(shop_sku.clone(), sku);
        }
        Ok(has_changed.then_some(skus))
    }

    /// Returns the SKU under which a shop's is booked. A document that is booked without its lines may have any of the order's.
    fn find_booked_sku<'o>(&'o self, shop_sku: &'o Text) -> Option<&'o Text> {
        let is_booked =
            |sku: &Text| self.books.iter().flat_map(|one| &one.lines).any(|line| line.sku == *sku);
        let mut documents = self
            .books
            .iter()
            .filter(|one| matches!(one.kind, PostingKind::SalesOrder | PostingKind::Invoice));
        let is_all_booked = documents.any(|document| document.lines.is_empty());
        let sold = self.sale.lines.iter().filter(|line| line.get_shop_sku() == Some(shop_sku));
        let kept = sold.filter_map(|line| line.sku.as_ref()).find(|sku| is_all_booked || is_booked(sku));
        let stands_for_another =
            self.sale.lines.iter().any(|line| line.shop_sku.is_some() && line.sku.as_ref() == Some(shop_sku));
        kept.or_else(|| (is_booked(shop_sku) && !stands_for_another).then_some(shop_sku))
    }
}

impl OrderReport {
    fn list_lines(&self) -> impl Iterator<Item = &Kept<OrderLine>> {
        self.order.lines.iter().chain(self.first.iter().flat_map(|first| &first.lines))
    }

    /// Several of the shop's SKUs may have the same one in the ERP, so the report also keeps its goods as the shop named them.
    fn rename(&mut self, skus: &SkuMap) {
        let shop_goods = self.shop_goods.take().unwrap_or_else(|| {
            let mut shop_skus = SkuMap::new();
            for (sku, shop_sku) in
                self.list_lines().filter_map(|line| line.sku.as_ref().zip(line.get_shop_sku()))
            {
                shop_skus.entry(sku.clone()).or_insert_with(|| shop_sku.clone());
            }
            let (shipments, refunds, withdrawn) =
                (self.shipments.clone(), self.refunds.clone(), self.withdrawn.clone());
            ReportedGoods { shipments, refunds, withdrawn }.rename(&shop_skus)
        });
        self.order.edit(|order| rename_lines(&mut order.lines, skus));
        if let Some(first) = &mut self.first {
            first.edit(|first| rename_lines(&mut first.lines, skus));
        }
        let ReportedGoods { shipments, refunds, withdrawn } = shop_goods.clone().rename(skus);
        self.shipments = shipments.or_else(|| self.shipments.take());
        self.refunds = refunds.or_else(|| self.refunds.take());
        self.withdrawn = withdrawn.or_else(|| self.withdrawn.take());
        self.shop_goods = Some(shop_goods);
    }
}

impl ReportedGoods {
    fn rename(mut self, skus: &SkuMap) -> Self {
        let shipped =
            self.shipments.iter_mut().flatten().flat_map(|one| &mut one.goods).map(|one| &mut one.sku);
        let refunds = self.refunds.iter_mut().flatten().flat_map(|one| one.goods.iter_mut().flatten());
        let withdrawn = self.withdrawn.iter_mut().flatten().map(|one| &mut one.sku);
        for sku in shipped.chain(refunds.map(|one| &mut one.sku)).chain(withdrawn) {
            if let Some(other) = skus.get(sku) {
                sku.clone_from(other);
            }
        }
        self
    }
}

fn rename_lines(lines: &mut [Kept<OrderLine>], skus: &SkuMap) {
    for line in lines {
        let renamed = line.get_shop_sku().and_then(|shop_sku| skus.get_key_value(shop_sku));
        if let Some((shop_sku, sku)) = renamed.filter(|(_, sku)| line.sku.as_ref() != Some(sku)) {
            line.edit(|line| (line.sku, line.shop_sku) = (Some(sku.clone()), Some(shop_sku.clone())));
        }
    }
}

/// Gives shipments the shop's SKUs of the order's `lines`. `unsent` has the shop's SKUs too.
pub(super) fn restore_shop_skus(
    shipments: &mut [SentShipment],
    lines: &[Kept<OrderLine>],
    unsent: &[SkuQuantity],
) {
    if lines.iter().all(|line| line.shop_sku.is_none()) {
        return;
    }
    let (wanted, mut sent) = (list_wanted(lines, unsent), BTreeMap::<Text, Decimal>::new());
    for shipment in shipments {
        for goods in add_up_in_order(std::mem::take(&mut shipment.goods)) {
            let before = sent.entry(goods.sku.clone()).or_default();
            let unordered = [SkuQuantity::new(&goods.sku, Decimal::ZERO)];
            let shop_lines = wanted.get(&goods.sku).map_or(&unordered[..], Vec::as_slice);
            shipment.goods.extend(share_pieces(shop_lines, *before, *before + goods.quantity.0));
            *before += goods.quantity.0;
        }
    }
}

/// Returns what the shop wants shipped under each of its SKUs, by the ERP's SKU.
fn list_wanted(lines: &[Kept<OrderLine>], unsent: &[SkuQuantity]) -> BTreeMap<Text, Vec<SkuQuantity>> {
    let ordered =
        lines.iter().filter_map(|line| Some(SkuQuantity::new(line.get_shop_sku()?, line.quantity.0)));
    let mut wanted: BTreeMap<Text, Vec<SkuQuantity>> = BTreeMap::new();
    for SkuQuantity { sku: shop_sku, quantity } in add_up_in_order(ordered) {
        let left_out: Decimal =
            unsent.iter().filter(|one| one.sku == shop_sku).map(|one| one.quantity.0).sum();
        let line = lines.iter().find(|line| line.get_shop_sku() == Some(&shop_sku));
        let sku = line.and_then(|line| line.sku.clone()).unwrap_or_default();
        wanted
            .entry(sku)
            .or_default()
            .push(SkuQuantity::new(&shop_sku, (quantity.0 - left_out).max(Decimal::ZERO)));
    }
    wanted
}

/// Returns the sum of each SKU, in the order in which they first appear.
fn add_up_in_order(goods: impl IntoIterator<Item = SkuQuantity>) -> Vec<SkuQuantity> {
    let mut sums: Vec<SkuQuantity> = Vec::new();
    for one in goods {
        match sums.iter_mut().find(|sum| sum.sku == one.sku) {
            Some(sum) => sum.quantity.0 += one.quantity.0,
            None => sums.push(one),
        }
    }
    sums
}

/// Divides the pieces of one product that are counted `from` one number `to` another. They fill the shop's lines in their order, and the
/// last line takes any excess.
fn share_pieces(lines: &[SkuQuantity], from: Decimal, to: Decimal) -> Vec<SkuQuantity> {
    let (mut start, mut shares) = (Decimal::ZERO, Vec::new());
    for (place, line) in lines.iter().enumerate() {
        let end = if place + 1 < lines.len() { to.min(start + line.quantity.0) } else { to };
        if end > start.max(from) {
            shares.push(SkuQuantity::new(&line.sku, end - start.max(from)));
        }
        start += line.quantity.0;
    }
    shares
}
