//! Released names of `api` that have since moved or been renamed. New code should not use them.
//!
//! Each `in_*` module is re-exported by the module that it is named after.

#![allow(missing_docs)]

pub mod in_api {

    pub mod calls {
        pub use crate::api::grpc::call_metrics::{
            CODES, Call, Calls, CountedRequestBody as Received, CountedResponseBody as Answered,
            Method, MethodCalls, UNKNOWN, count_response as answered, received,
        };
    }

    pub mod channel {
        pub use crate::api::transport::dialer::Dialer;
    }

    pub mod front {
        pub use crate::api::dispatch::middleware::{Middleware as Front, ServiceFactory as Maker};
    }

    pub mod health {
        pub use crate::api::grpc::health::Health;
    }

    pub mod listener {
        pub use crate::api::transport::listener::{ListenAddress as Place, Listener};
    }

    pub mod ops {
        pub use crate::api::probes::{
            monitoring_router as watched, router, startup_router as waiting,
        };
    }

    pub mod peer {
        pub use crate::api::forward::{ForwardReceiver as Taking, Links};
    }

    pub mod services {
        pub use crate::api::dispatch::router::Services;
        pub use crate::api::grpc::key_service::KeyService;
    }

    pub mod tenancy {
        pub use crate::api::origin::{Origin, TenantBinding as Seat};
        pub use crate::api::tenant::{CertificateTenancy as Certified, Rule, Tenancy};
    }
}

pub mod in_etcd {

    pub mod gateway {
        pub use crate::api::gateway::{Access, Allowed, Gateway, Web, host};
    }

    pub mod listed {
        pub use crate::api::transport::range_body::{RangeBody as Listed, response, unfold};
    }
}

pub mod in_raft {
    pub use crate::api::raft::{PeerHashClient as Others, PeerStats as Exchange};
}

pub mod in_server {
    pub use crate::api::server::serve_startup_probes as attend;
}

pub mod in_tls {
    pub use crate::api::tls::CertificateNames as Shown;
}

impl crate::api::grpc::call_metrics::Call {
    #[doc(hidden)]
    pub fn answered(&mut self, bytes: usize) {
        self.finish_unary(bytes)
    }
}

impl crate::api::raft::PeerPort {
    #[doc(hidden)]
    pub fn begin_taking(&self, instance: &crate::mvcc::Instance) {
        self.accept_forwarded(instance)
    }

    #[doc(hidden)]
    pub fn taking(&self) -> crate::api::forward::ForwardReceiver {
        self.forward_receiver()
    }

    #[doc(hidden)]
    pub fn stop_taking(&self) {
        self.refuse_forwarded()
    }
}
