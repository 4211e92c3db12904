//! Derives a contact map from a structure in PDB format.

use std::collections::BTreeSet;

use thiserror::Error;

use crate::contacts::{ContactError, ContactMap, RESIDUES_MAX};

/// Heavy atoms closer than this touch, in ångström.
const CUTOFF: f64 = 4.0;

/// Residues that are closer along the chain touch in every conformation, and do not count.
const SEPARATION_MIN: u32 = 3;

/// Bounds the quadratic search. Tryptophan, the largest residue, has 14 heavy atoms.
const ATOMS_MAX: usize = 32 * RESIDUES_MAX as usize;

/// An unusable structure.
#[derive(Debug, Error, PartialEq, Eq)]
pub enum StructureError {
    /// No atoms were found.
    #[error("the file has no ATOM records of a protein; give an uncompressed file in PDB format")]
    Empty,
    /// An atom without coordinates in the format's columns.
    #[error("line {0} is not an ATOM record in PDB format; convert an mmCIF file first")]
    Atom(usize),
    /// More atoms than any supported chain has.
    #[error("the first chain has {0} heavy atoms; the limit is {ATOMS_MAX}")]
    Atoms(usize),
    /// The resulting map is unusable.
    #[error(transparent)]
    Map(#[from] ContactError),
}

struct Atom {
    /// Counted from 1 in the order of the file.
    residue: u32,
    position: [f64; 3],
}

/// The contacts of the first protein chain of the first model. Of alternative locations or
/// residues, the first counts.
///
/// # Errors
/// If the text is not in PDB format, or the chain is too long.
pub fn contact_map(pdb: &str) -> Result<ContactMap, StructureError> {
    let atoms = heavy_atoms(pdb)?;
    let residues = atoms.last().ok_or(StructureError::Empty)?.residue;
    if residues > RESIDUES_MAX {
        return Err(ContactError::Length(residues).into());
    }
    if atoms.len() > ATOMS_MAX {
        return Err(StructureError::Atoms(atoms.len()));
    }
    let mut contacts = Vec::new();
    for a in &atoms {
        let later = atoms.iter().filter(|b| b.residue >= a.residue + SEPARATION_MIN);
        contacts.extend(later.filter(|b| touch(a, b)).map(|b| [a.residue, b.residue, 1]));
    }
    Ok(ContactMap::new(residues, &contacts)?)
}

fn touch(a: &Atom, b: &Atom) -> bool {
    let squares = a.position.iter().zip(b.position).map(|(a, b)| (a - b) * (a - b));
    squares.sum::<f64>() < CUTOFF * CUTOFF
}

fn heavy_atoms(pdb: &str) -> Result<Vec<Atom>, StructureError> {
    let (mut atoms, mut residue) = (Vec::new(), 0);
    let (mut first_chain, mut current, mut names) = (None, ("", ""), BTreeSet::new());
    for (number, line) in (1..).zip(pdb.trim_start_matches('\u{feff}').lines()) {
        if !atoms.is_empty() && (line.starts_with("ENDMDL") || line.starts_with("TER")) {
            break;
        }
        // Crystallographers replace methionine by selenomethionine, which is a hetero residue.
        let is_mse = line.starts_with("HETATM") && line.get(17..20) == Some("MSE");
        if !line.starts_with("ATOM") && !is_mse {
            continue;
        }
        let record = Record::parse(line).ok_or(StructureError::Atom(number))?;
        if record.is_nucleotide() {
            continue;
        }
        if *first_chain.get_or_insert(record.chain) != record.chain {
            break;
        }
        if record.residue != current.0 {
            (current, residue) = ((record.residue, record.compound), residue + 1);
            names.clear();
        }
        if record.compound == current.1 && !record.is_hydrogen() && names.insert(record.name) {
            atoms.push(Atom { residue, position: record.position });
        }
    }
    Ok(atoms)
}

/// The fields of an ATOM record, at the columns of the wwPDB format 3.3.
struct Record<'a> {
    name: &'a str,
    /// The kind of residue, such as `ALA`.
    compound: &'a str,
    chain: &'a str,
    /// The sequence number with its insertion code.
    residue: &'a str,
    position: [f64; 3],
}

impl<'a> Record<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let coordinate = |at: usize| line.get(at..at + 8)?.trim().parse::<f64>().ok();
        Some(Self {
            name: line.get(12..16)?.trim(),
            compound: line.get(17..20)?.trim(),
            chain: line.get(21..22)?,
            residue: line.get(22..27)?,
            position: [coordinate(30)?, coordinate(38)?, coordinate(46)?],
        })
    }

    fn is_nucleotide(&self) -> bool {
        self.compound.len() < 3
    }

    /// Uses the atom name, because many programs leave the element column empty.
    fn is_hydrogen(&self) -> bool {
        self.name.trim_start_matches(|c: char| c.is_ascii_digit()).starts_with(['H', 'D'])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn atom(name: &str, chain: char, residue: &str, x: f64) -> String {
        format!("ATOM      1 {name:<4} ALA {chain}{residue:>5}   {x:8.3}   0.000   0.000\n")
    }

    /// Residues 1 and 4 touch once. So do 2 and 3, which are neighbours.
    fn chain() -> String {
        let residues = [("7 ", 0.0), ("8 ", 10.0), ("8A", 11.0), ("9 ", 3.9)];
        residues.map(|(residue, x)| atom(" CA", 'A', residue, x)).concat()
    }

    #[test]
    fn only_distant_heavy_atoms_of_the_first_chain_count() {
        for rest in [
            String::new(),
            atom("1HB", 'A', "9 ", 1.0),
            atom(" CA", 'A', "9 ", 1.0),
            atom(" CB", 'A', "9 ", 4.0),
            atom(" CB", 'A', "9 ", 1.0).replace("ALA", "SER"),
            atom(" CA", 'B', "1 ", 1.0),
            format!("ENDMDL\n{}", chain()),
            atom(" O", 'A', "99 ", 1.0).replace("ATOM  ", "HETATM"),
        ] {
            let map = contact_map(&(chain() + &rest)).unwrap();
            assert_eq!(map.to_string(), "residues 4\n1 4 1\n", "{rest}");
        }
    }

    #[test]
    fn nucleic_acid_chains_are_skipped() {
        let dna = atom(" P", 'C', "1 ", 1.0).replace("ALA", " DA");
        assert_eq!(contact_map(&format!("{dna}TER\n{}", chain())), contact_map(&chain()));
    }

    #[test]
    fn selenomethionine_is_part_of_the_chain() {
        let mse = atom("SE", 'A', "10 ", 1.0).replace("ATOM  ", "HETATM").replace("ALA", "MSE");
        let map = contact_map(&(chain() + &mse)).unwrap();
        assert_eq!(map.to_string(), "residues 5\n1 4 1\n1 5 1\n");
    }

    #[test]
    fn other_formats_and_long_chains_are_refused() {
        assert_eq!(contact_map(">sequence\nMQIF"), Err(StructureError::Empty));
        assert_eq!(contact_map("data_\nATOM 1 N N . MET A 1 1"), Err(StructureError::Atom(2)));
        let long: String = (0..129).map(|n| atom(" CA", 'A', &format!("{n} "), 0.0)).collect();
        assert_eq!(contact_map(&long), Err(ContactError::Length(129).into()));
    }
}
