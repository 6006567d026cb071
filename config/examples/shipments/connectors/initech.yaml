# The folder from which Initech fetches our shipments.

connector: initech
title: Initech's folder
owner: {team: logistics, escalate: "#logistics"}
base_url: file:///var/spool/initech
auth: {scheme: none}

operations:
  write_shipments:
    put: "/shipments/{input.number}.csv"
    format: csv
    body: input.rows
