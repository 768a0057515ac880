//! Random IDs and delays, which a simulation can seed. Secrets must come from `rand` itself.

#[cfg(not(test))]
pub(crate) use rand::random;
#[cfg(test)]
pub(crate) use seeded::{random, seed_thread};

#[cfg(test)]
mod seeded {
    use rand::distr::{Distribution, StandardUniform};
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};
    use std::cell::RefCell;

    thread_local! {
        static GENERATOR: RefCell<StdRng> = RefCell::new(StdRng::from_seed(rand::random()));
    }

    /// Makes `seed` determine all further values on this thread.
    pub(crate) fn seed_thread(seed: u64) {
        GENERATOR.set(StdRng::seed_from_u64(seed));
    }

    pub(crate) fn random<T>() -> T
    where
        StandardUniform: Distribution<T>,
    {
        GENERATOR.with_borrow_mut(|generator| generator.random())
    }
}
