"""`os.environ` in a container, where child processes and compiled libraries read it too."""

from __future__ import annotations

import os
from typing import List

from .._sandbox.environment import Environment
from .._sandbox.files import Notice


class ExportedEnvironment(Environment):
    """Also undoes a call's changes in the C library's copy of the variables."""

    def reset(self) -> List[Notice]:
        for name in self.data.keys() - self.initial.keys():
            os.unsetenv(name)
        for name, value in self.initial.items() - self.data.items():
            os.putenv(name, value)
        return super().reset()
