//! Reads and writes single objects in a connector's bucket, outside the outbox.

use bytes::Bytes;
use http::HeaderMap;
use syncline_base::clock::SharedClock;

use super::ConnectorClient;
use crate::contract::ConnectorDef;
use crate::http::wire::Wire;
use crate::protocol::{CallContext, CallError, ObjectCall, RefusalKind};
use crate::resolve::resolve;
use crate::trial::create_client;

impl ConnectorClient {
    /// Opens a connector without a node, so without the sign-ins of people.
    ///
    /// # Errors
    /// The settings that are missing or invalid.
    pub fn open_alone(
        contract: &ConnectorDef,
        lookup: &dyn Fn(&str) -> Option<String>,
        clock: &SharedClock,
    ) -> Result<Self, String> {
        let found = resolve(contract, lookup).map_err(|problems| problems.join("; "))?;
        Ok(create_client(contract, found, clock))
    }

    /// Makes a call for the object `name` below the connector's address. See [`ObjectCall`] for the result.
    ///
    /// # Errors
    /// The cause, without addresses or secrets.
    pub async fn call_object(
        &self,
        name: &str,
        call: ObjectCall,
        wire: &dyn Wire,
    ) -> Result<Option<Bytes>, String> {
        let network = wire.network().filter(|_| self.has_own_connections()).ok_or(ObjectCall::NO_BUCKET)?;
        let client = self.find_direct().map_err(|error| error.to_string())?;
        let (login, token) =
            self.authority.log_in(wire, &self.clock).await.map_err(|error| error.to_string())?;
        let http =
            network.choose_client(self.contract.allow_private, self.authority.extras().identity.as_ref());
        let (http, timeout) = (http.map_err(|error| error.to_string())?, self.contract.timeout);
        let context =
            CallContext { login: &login, timeout, response_max: self.contract.response_max, http: &http };
        let url = format!("{}/{name}", self.base);
        match tokio::time::timeout(timeout, client.call_object(&url, call, context)).await {
            Ok(Ok(content)) => Ok(content),
            Ok(Err(CallError::Unsent(why) | CallError::Lost(why))) => Err(why),
            Ok(Err(CallError::Refused(kind, why))) => {
                if kind == RefusalKind::Credentials {
                    self.authority.discard(token, &HeaderMap::new()).await;
                }
                Err(why.as_str().unwrap_or_default().to_owned())
            }
            Err(_elapsed) => Err("no answer within the connector's `timeout`".to_owned()),
        }
    }
}
