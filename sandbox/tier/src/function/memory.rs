//! Translates all instructions that access the linear memory.
//!
//! Loads and stores have no bounds check: they cannot leave the reserved address space, and fault
//! beyond the memory's size. They are `volatile`, or LLVM would drop or narrow a load that must
//! fault. Bulk instructions check their ranges first.

use std::mem::offset_of;

use manyhands_wasm::abi::PAGE_BYTES;

use super::mnemonic::Mnemonic;
use super::translator::Translator;
use crate::context::Context;
use crate::error::{INSTRUCTION, Result};
use crate::ir::{Region, Type, Value};

impl Translator<'_> {
    /// Translates a load or a store with this constant offset.
    pub(super) fn access(&mut self, mnemonic: &Mnemonic, offset: u32) -> Result<()> {
        let (ty, stored) = (mnemonic.ty, mnemonic.source.unwrap_or(mnemonic.ty));
        let vector = stored.with_lanes(128 / stored.bits());
        let loaded = match mnemonic.operation.as_str() {
            "load" => {
                let value = self.load(stored, offset);
                // A vector of 64 bits doubles the size of its lanes.
                let to = if stored != ty && ty == Type::V128 {
                    stored.as_int(2 * stored.bits())
                } else {
                    ty
                };
                self.code.cast(mnemonic.extension(), &value, to)
            }
            "load_splat" => {
                let value = self.load(stored, offset);
                self.code.splat(&value, vector.lanes())
            }
            "load_zero" => {
                let value = self.load(stored, offset);
                self.code.replace_lane(&vector.zero(), 0, &value)
            }
            "load_lane" => {
                let [old] = self.pop_as(vector);
                let value = self.load(stored, offset);
                self.code.replace_lane(&old, mnemonic.lane()?, &value)
            }
            "store" => {
                let value = self.pop();
                let value = self.code.cast("trunc", &value, stored);
                self.store(&value, offset);
                return Ok(());
            }
            "store_lane" => {
                let [value] = self.pop_as(vector);
                let value = self.code.extract_lane(&value, mnemonic.lane()?);
                self.store(&value, offset);
                return Ok(());
            }
            _ => return Err(INSTRUCTION),
        };
        self.push(loaded);
        Ok(())
    }

    /// The only place that forms an unchecked address: the sum of the memory's start and two
    /// unsigned numbers of 32 bits.
    fn pop_address(&mut self, offset: u32) -> Value {
        let address = self.pop();
        let address = self.code.resize(&address, Type::I64);
        let pointer = self.code.offset(&self.memory, &address);
        if offset == 0 { pointer } else { self.code.offset(&pointer, &Type::I64.constant(offset)) }
    }

    fn load(&mut self, ty: Type, offset: u32) -> Value {
        let (pointer, region) = (self.pop_address(offset), Region::Memory);
        self.code.compute(ty, format_args!("load volatile {ty}, {pointer}, align 1{region}"))
    }

    fn store(&mut self, value: &Value, offset: u32) {
        let (pointer, region) = (self.pop_address(offset), Region::Memory);
        self.code.write(format_args!("store volatile {value}, {pointer}, align 1{region}"));
    }

    fn memory_bytes(&mut self) -> Value {
        self.code.get_field(Type::I64, offset_of!(Context, memory_bytes))
    }

    pub(super) fn memory_size(&mut self) {
        let bytes = self.memory_bytes();
        let pages = self.code.binary("udiv", &bytes, &Type::I64.constant(PAGE_BYTES));
        self.stack.push(self.code.resize(&pages, Type::I32));
    }

    /// Traps unless all `bytes` at `address` are in the memory, and returns a pointer to them.
    fn checked_range(&mut self, address: &Value, bytes: &Value) -> Value {
        let (start, size) = (self.code.resize(address, Type::I64), self.memory_bytes());
        let end = self.code.binary("add", &start, bytes);
        let is_outside = self.code.compare("ugt", &end, &size);
        self.code.trap_if(&is_outside);
        self.code.offset(&self.memory, &start)
    }

    pub(super) fn memory_copy(&mut self) {
        let [to, from, bytes] = self.pop_array();
        let (bytes, region) = (self.code.resize(&bytes, Type::I64), Region::Memory);
        let [to, from] = [to, from].map(|address| self.checked_range(&address, &bytes));
        self.code
            .write(format_args!("call void @llvm.memmove({to}, {from}, {bytes}, i1 0){region}"));
    }

    pub(super) fn memory_fill(&mut self) {
        let [to, byte, bytes] = self.pop_array();
        let (bytes, region) = (self.code.resize(&bytes, Type::I64), Region::Memory);
        let (to, byte) = (self.checked_range(&to, &bytes), self.code.resize(&byte, Type::int(8)));
        self.code
            .write(format_args!("call void @llvm.memset({to}, {byte}, {bytes}, i1 0){region}"));
    }
}
