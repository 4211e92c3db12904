"""Code that runs calls natively, in an image. It is sent only with the jobs that have one.

It adapts `_sandbox` to Linux, where a call has threads, child processes and compiled libraries.
"""
