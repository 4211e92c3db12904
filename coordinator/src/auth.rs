//! Applies the core's access table to keys, and ends the streams of a key that loses a permission.
//!
//! Permissions are never cached, so a revocation takes effect at once.

use std::pin::pin;
use std::sync::Arc;

use futures_util::stream::{self, Stream, StreamExt as _};
use manyhands_core::base::key::Key;
use manyhands_core::internal::access::{Caller, Denial, Grant};
use manyhands_proto::identity::PublicKey;

use crate::clock;
use crate::config::Config;
use crate::engine::{EngineError, Hub, KeySubscription, Reader};

/// Why a request may not start or continue.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AccessError {
    #[error(transparent)]
    Denied(#[from] Denial),
    /// The caller lost a permission, but may have another that is enough.
    #[error("your permissions have changed: try again")]
    Changed,
    #[error(transparent)]
    Engine(#[from] EngineError),
}

#[derive(Debug)]
pub(crate) struct Callers {
    /// The coordinator's own key.
    coordinator: Key,
    /// False if the site requires a sign-in.
    is_public: bool,
    reader: Reader,
    hub: Arc<Hub>,
}

impl Callers {
    pub(crate) fn new(
        config: &Config,
        key: PublicKey,
        reader: &Reader,
        hub: &Arc<Hub>,
    ) -> Arc<Self> {
        Arc::new(Self {
            coordinator: engine_key(key),
            is_public: config.site.as_ref().is_none_or(|site| !site.sign_in),
            reader: reader.clone(),
            hub: Arc::clone(hub),
        })
    }

    async fn load(&self, key: Option<Key>) -> Result<Caller, EngineError> {
        let anonymous = Caller::anonymous(self.is_public);
        let Some(key) = key else { return Ok(anonymous) };
        let coordinator = self.coordinator;
        let now = clock::engine::now();
        self.reader.read_unflushed(move |store| anonymous.load(store, key, coordinator, now)).await
    }

    /// Checks a request by its name in the access table.
    pub(crate) async fn authorise(
        &self,
        key: Option<PublicKey>,
        request: &str,
    ) -> Result<Grant, AccessError> {
        Ok(self.load(key.map(engine_key)).await?.request(request)?)
    }

    /// Like [`Self::authorise`], for a request that may last long.
    pub(crate) async fn authorise_stream(
        self: &Arc<Self>,
        key: Option<PublicKey>,
        request: &str,
    ) -> Result<AccessWatch, AccessError> {
        // Subscribing first ensures that no change is missed.
        let changes = Arc::new(self.hub.watch_key(key.map(engine_key)));
        let grant = self.authorise(key, request).await?;
        Ok(AccessWatch { callers: Arc::clone(self), grant, changes })
    }

    /// Watches a request that was authorised earlier, and so is checked again at once.
    pub(crate) fn watch(self: &Arc<Self>, grant: Grant) -> AccessWatch {
        let changes = Arc::new(self.hub.watch_key(grant.caller().key()));
        changes.mark_changed();
        AccessWatch { callers: Arc::clone(self), grant, changes }
    }
}

/// The authorisation of a request in progress. Only one clone learns of each change.
#[derive(Clone, Debug)]
pub(crate) struct AccessWatch {
    callers: Arc<Callers>,
    grant: Grant,
    changes: Arc<KeySubscription>,
}

impl AccessWatch {
    pub(crate) fn grant(&self) -> &Grant {
        &self.grant
    }

    /// Waits until the caller's permissions may have changed.
    pub(crate) async fn changed(&self) {
        self.changes.changed().await;
    }

    /// Fails if the caller has lost any permission. The objects that the request names are not
    /// known here, so a caller who may still be allowed has to repeat it.
    pub(crate) async fn check(&self) -> Result<(), AccessError> {
        let before = self.grant.caller();
        let now = self.callers.load(before.key()).await?;
        if now.kinds().contains(before.kinds()) && now.account() == before.account() {
            return Ok(());
        }
        now.admit(self.grant.rule())?;
        Err(AccessError::Changed)
    }

    /// Runs `future` unless [`Self::check`] fails. It is not polled during a check.
    pub(crate) async fn run<F: Future>(&self, future: F) -> Result<F::Output, AccessError> {
        let mut future = pin!(future);
        loop {
            tokio::select! {
                biased;
                () = self.changed() => Box::pin(self.check()).await?,
                output = &mut future => return Ok(output),
            }
        }
    }

    /// Yields the items of a stream, and ends with an error if [`Self::check`] fails.
    pub(crate) fn guard<S: Stream + Unpin>(
        self,
        items: S,
    ) -> impl Stream<Item = Result<S::Item, AccessError>> {
        stream::try_unfold((self, items), async |(watch, mut items)| {
            let item = watch.run(items.next()).await?;
            Ok(item.map(|item| (item, (watch, items))))
        })
    }
}

/// Converts a public key to the core's key type.
pub(crate) fn engine_key(key: PublicKey) -> Key {
    Key(*key.as_bytes())
}
