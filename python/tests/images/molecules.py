"""Usage: molecules.py IMAGE PID. Computes with RDKit here and on the grid, and kills a worker."""

import json
import os
import signal
import sys
import warnings
from concurrent.futures import FIRST_COMPLETED, wait

import numba
from rdkit import Chem
from rdkit.Chem import AllChem, Descriptors, MolFromSmarts, MolToSmiles

from manyhands import Grid, GridWarning

ACID = MolFromSmarts("C(=O)[OH]")


@numba.njit
def spread(positions):
    return ((positions - positions.sum(axis=0) / len(positions)) ** 2).sum()


def describe(molecule):
    full = Chem.AddHs(molecule)
    AllChem.EmbedMolecule(full, randomSeed=7)
    size = round(spread(full.GetConformer().GetPositions()), 6)
    return MolToSmiles(molecule), Descriptors.MolWt(molecule), full.HasSubstructMatch(ACID), size


warnings.simplefilter("error", GridWarning)
molecules = [Chem.MolFromSmiles("C" * length + end)
             for length in range(1, 13) for end in ("C(=O)O", "c1ccccc1N")]
with Grid(image=sys.argv[1], hosts="lab") as grid:
    calls = grid.calls(describe, molecules, chunksize=2)
    wait(calls, return_when=FIRST_COMPLETED)
    os.kill(int(sys.argv[2]), signal.SIGKILL)
    print(json.dumps({
        "unfinished at the kill": sum(not call.done() for call in calls),
        "grid": [call.result() for call in calls],
        "here": list(map(describe, molecules)),
        "refusal": str(grid.submit(Chem.MolFromSmiles, "CCO").exception()),
    }))
