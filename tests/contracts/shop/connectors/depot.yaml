connector: depot
title: Depot
owner: {team: logistics, escalate: "#logistics"}
base_url: {ref: "env:DEPOT_URL"}
auth: {scheme: none}

operations:
  post_event: {method: POST, path: /events}
  read_stock:
    method: GET
    path: /stock
    query: {sku: input.sku}
    outcomes:
      - {when: "status == 200", is: ok, result: {free: body.free}}
