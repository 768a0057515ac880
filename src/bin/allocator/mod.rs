//! mimalloc, made to reuse large buffers soon.
//!
//! A buffer that another thread frees goes back to the thread that allocated it. mimalloc looks for
//! such buffers only after that thread has requested a hundred new pages. A thread that fills large
//! buffers for others would therefore hold up to a hundred of them, and exceed a small memory limit.
#![allow(unsafe_code)]

use mimalloc::MiMalloc;
use std::alloc::{GlobalAlloc, Layout};
use std::cell::Cell;

/// Smaller allocations share their pages, so a hundred such pages are small.
const LARGE_BYTES: usize = 16 << 10;
/// A thread takes its buffers back whenever it has allocated this much in large ones.
const COLLECT_BYTES: usize = 4 << 20;

thread_local! {
    // It has no destructor, so using it never allocates.
    static ALLOCATED_BYTES: Cell<usize> = const { Cell::new(0) };
}

// SAFETY: the declaration matches `mimalloc.h`, and any thread may call the function at any time.
unsafe extern "C" {
    safe fn mi_collect(force: bool);
}

pub(crate) struct Allocator;

/// Counts an allocation, and takes this thread's freed buffers back when that is due.
#[inline]
fn count(bytes: usize) {
    if bytes >= LARGE_BYTES {
        // Taking the count resets it to 0, where it stays if the buffers are collected now.
        let allocated = ALLOCATED_BYTES.take() + bytes;
        if allocated < COLLECT_BYTES {
            ALLOCATED_BYTES.set(allocated);
        } else {
            mi_collect(false);
        }
    }
}

// SAFETY: each method passes its arguments, and so its caller's guarantees, on to mimalloc.
unsafe impl GlobalAlloc for Allocator {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        count(layout.size());
        unsafe { MiMalloc.alloc(layout) }
    }

    #[inline]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        count(layout.size());
        unsafe { MiMalloc.alloc_zeroed(layout) }
    }

    #[inline]
    unsafe fn realloc(&self, pointer: *mut u8, layout: Layout, bytes: usize) -> *mut u8 {
        count(bytes);
        unsafe { MiMalloc.realloc(pointer, layout, bytes) }
    }

    #[inline]
    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        unsafe { MiMalloc.dealloc(pointer, layout) }
    }
}
