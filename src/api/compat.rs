//! Released names of `api` that have since moved or been renamed. New code should not use them.
//!
//! Each `in_*` module is re-exported by the module that it is named after. The compiler ignores
//! `deprecated` on a `pub use`, so renamed structs and constants get aliases of their own. A type
//! alias cannot replace a trait, a function, or an enum whose variants a program imports. An item
//! that has only moved gets none, because it would be ambiguous under two glob imports.

#![allow(missing_docs)]

pub mod in_api {

    #[deprecated]
    pub mod calls {
        #[deprecated]
        pub use crate::api::grpc::call_metrics::Call;
        #[deprecated]
        pub use crate::api::grpc::call_metrics::Calls;
        #[deprecated]
        pub use crate::api::grpc::call_metrics::{CODES, count_response as answered, received};
        #[deprecated(note = "use `kvtool::api::grpc::call_metrics::CountedRequestBody`")]
        pub type Received = crate::api::grpc::call_metrics::CountedRequestBody;
        #[deprecated(note = "use `kvtool::api::grpc::call_metrics::CountedResponseBody`")]
        pub type Answered = crate::api::grpc::call_metrics::CountedResponseBody;
        #[deprecated]
        pub use crate::api::grpc::call_metrics::Method;
        #[deprecated]
        pub use crate::api::grpc::call_metrics::MethodCalls;
        #[deprecated]
        pub use crate::api::grpc::call_metrics::UNKNOWN;
    }

    #[deprecated]
    pub mod channel {
        #[deprecated]
        pub use crate::api::transport::dialer::Dialer;
    }

    #[deprecated]
    pub mod front {
        #[deprecated(note = "use `kvtool::api::dispatch::middleware::Middleware`")]
        pub type Front = crate::api::dispatch::middleware::Middleware;
        #[deprecated(note = "use `kvtool::api::dispatch::middleware::ServiceFactory`")]
        pub type Maker = crate::api::dispatch::middleware::ServiceFactory;
    }

    #[deprecated]
    pub mod health {
        #[deprecated]
        pub use crate::api::grpc::health::Health;
    }

    #[deprecated]
    pub mod listener {
        #[deprecated]
        pub use crate::api::transport::listener::ListenAddress as Place;
        #[deprecated]
        pub use crate::api::transport::listener::Listener;
    }

    #[deprecated]
    pub mod ops {
        #[deprecated]
        pub use crate::api::probes::{
            monitoring_router as watched, router, startup_router as waiting,
        };
    }

    #[deprecated]
    pub mod peer {
        #[deprecated(note = "use `kvtool::api::forward::ForwardReceiver`")]
        pub type Taking = crate::api::forward::ForwardReceiver;
        #[deprecated]
        pub use crate::api::forward::Links;
    }

    #[deprecated]
    pub mod services {
        #[deprecated]
        pub use crate::api::dispatch::router::Services;
        #[deprecated]
        pub use crate::api::grpc::key_service::KeyService;
    }

    #[deprecated]
    pub mod tenancy {
        #[deprecated]
        pub use crate::api::origin::Origin;
        #[deprecated(note = "use `kvtool::api::origin::TenantBinding`")]
        pub type Seat = crate::api::origin::TenantBinding;
        #[deprecated]
        pub use crate::api::tenant::{Rule, Tenancy};
        #[deprecated(note = "use `kvtool::api::tenant::CertificateTenancy`")]
        pub type Certified = crate::api::tenant::CertificateTenancy;
    }
}

pub mod in_etcd {

    #[deprecated]
    pub mod gateway {
        #[deprecated]
        pub use crate::api::gateway::Access;
        #[deprecated]
        pub use crate::api::gateway::Gateway;
        #[deprecated]
        pub use crate::api::gateway::Web;
        #[deprecated]
        pub use crate::api::gateway::{Allowed, host};
    }

    #[deprecated]
    pub mod listed {
        #[deprecated]
        pub use crate::api::transport::range_body::{RangeBody as Listed, response, unfold};
    }
}

pub mod in_raft {
    #[deprecated(note = "use `kvtool::api::raft::PeerHashClient`")]
    pub type Others = crate::api::raft::PeerHashClient;
    #[deprecated(note = "use `kvtool::api::raft::PeerStats`")]
    pub type Exchange = crate::api::raft::PeerStats;
}

pub mod in_server {
    #[deprecated]
    pub use crate::api::server::serve_startup_probes as attend;
}

pub mod in_tls {
    #[deprecated(note = "use `kvtool::api::tls::CertificateNames`")]
    pub type Shown = crate::api::tls::CertificateNames;
}

impl crate::api::grpc::call_metrics::Call {
    #[doc(hidden)]
    #[deprecated(note = "use `finish_unary`")]
    pub fn answered(&mut self, bytes: usize) {
        self.finish_unary(bytes)
    }
}

impl crate::api::raft::PeerPort {
    #[doc(hidden)]
    #[deprecated]
    pub fn begin_taking(&self, instance: &crate::mvcc::Instance) {
        self.accept_forwarded(instance)
    }

    #[doc(hidden)]
    #[deprecated]
    pub fn taking(&self) -> crate::api::forward::ForwardReceiver {
        self.forward_receiver()
    }

    #[doc(hidden)]
    #[deprecated]
    pub fn stop_taking(&self) {
        self.refuse_forwarded()
    }
}
