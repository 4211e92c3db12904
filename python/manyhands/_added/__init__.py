"""The compiled packages that `manyhands python add` has built on this machine."""
