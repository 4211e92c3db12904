//! Keeps small temporary and automatic arrays on the stack. Flang allocates even three numbers on
//! the heap.

use std::collections::BTreeSet;

use super::module::{Function, Module, call, definition};
use super::options::Locals;

/// The size of the buffer for an array whose size is not constant, and the limit for the others.
const BUFFER_BYTES: u64 = 128;
const CONSTANT_BYTES_MAX: u64 = 1024;

const HELPERS: &str = "\
define internal ptr @_temporary.allocate(i64 %bytes, ptr %buffer, i64 %room) {
entry:
  %fits = icmp ule i64 %bytes, %room
  br i1 %fits, label %stack, label %heap
stack:
  ret ptr %buffer
heap:
  %block = call ptr @malloc(i64 %bytes)
  ret ptr %block
}
define internal void @_temporary.free(ptr %block, ptr %buffer) {
entry:
  %fits = icmp eq ptr %block, %buffer
  br i1 %fits, label %stack, label %heap
stack:
  ret void
heap:
  call void @free(ptr %block)
  ret void
}";

/// Also clears the arrays if `locals` asks for that.
pub(super) fn use_stack(module: &mut Module, locals: Locals) {
    for function in module.functions.iter_mut().filter(|_| locals == Locals::Zeroed) {
        function.replace(|_, line| {
            let (block, bytes) = (definition(line).0, argument(line, "@malloc")?);
            let zero =
                format!("call void @llvm.memset.p0.i64(ptr {block}, i8 0, i64 {bytes}, i1 false)");
            Some(vec![line.to_owned(), zero])
        });
    }
    if module.functions.iter_mut().map(replace_allocations).sum::<usize>() > 0 {
        module.functions.extend(Module::parse(HELPERS).functions);
    }
}

/// The one argument in a call of `callee`, without its type.
fn argument<'a>(line: &'a str, callee: &str) -> Option<&'a str> {
    call(line).filter(|it| it.name == callee)?.items.first()?.rsplit(' ').next()
}

/// A block is temporary if `free` gets the result of `malloc` itself. An allocatable variable's
/// address goes through its descriptor. Returns the number of such blocks.
fn replace_allocations(function: &mut Function) -> usize {
    let freed: BTreeSet<&str> =
        function.body.iter().filter_map(|it| argument(it, "@free")).collect();
    let allocated = function.body.iter().filter(|it| argument(it, "@malloc").is_some());
    let blocks = allocated.map(|it| definition(it).0).filter(|it| freed.contains(it));
    let (blocks, mut buffers): (BTreeSet<String>, _) = (blocks.map(Into::into).collect(), vec![]);
    function.replace(|_, line| {
        if let Some(block) = argument(line, "@free").filter(|it| blocks.contains(*it)) {
            return Some(vec![format!(
                "call void @_temporary.free(ptr {block}, ptr {block}.buffer)"
            )]);
        }
        let block = Some(definition(line).0).filter(|it| blocks.contains(*it))?;
        let bytes = argument(line, "@malloc")?;
        let room =
            bytes.parse().ok().filter(|it| *it <= CONSTANT_BYTES_MAX).unwrap_or(BUFFER_BYTES);
        buffers.push(format!("{block}.buffer = alloca [{room} x i8], align 16"));
        let arguments = format!("i64 {bytes}, ptr {block}.buffer, i64 {room}");
        Some(vec![format!("{block} = call ptr @_temporary.allocate({arguments})")])
    });
    function.prepend(buffers);
    blocks.len()
}
