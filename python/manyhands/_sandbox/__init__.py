"""Code that runs in the sandbox. It is sent with each job, together with `_values`.

Pickles from the client refer to the constructors in `definitions` and `objects`, so the client
imports those modules too. Imports cost time on every machine: keep them few.
"""
