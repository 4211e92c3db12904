//! Settles differing results by vote: a result wins when it leads all others by a fixed margin.

/// The state of the vote on one unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Opinion<C> {
    /// There are no votes.
    Silent,
    /// All votes agree, but there are fewer than the required lead.
    Agreed(C),
    /// The votes differ, and no result has the required lead.
    Split {
        /// The number of further votes that the leading result needs.
        missing: usize,
    },
    /// This result has the required lead over every other.
    Settled(C),
}

/// Counts votes, each from a different volunteer. A result is settled when it has `lead` more votes
/// than every other. The caller decides whether fewer, unanimous votes are enough.
pub fn opinion<C: Copy + PartialEq>(votes: impl IntoIterator<Item = C>, lead: u8) -> Opinion<C> {
    let mut counts: Vec<(C, usize)> = Vec::new();
    for vote in votes {
        match counts.iter_mut().find(|(class, _)| *class == vote) {
            Some((_, count)) => *count += 1,
            None => counts.push((vote, 1)),
        }
    }
    let Some(&(leader, leader_votes)) = counts.iter().rev().max_by_key(|(_, count)| *count) else {
        return Opinion::Silent;
    };
    let rivals = counts.iter().filter(|(class, _)| *class != leader);
    let runner_up_votes = rivals.map(|(_, count)| *count).max().unwrap_or(0);
    let missing = (runner_up_votes + usize::from(lead)).saturating_sub(leader_votes);
    if missing == 0 {
        return Opinion::Settled(leader);
    }
    if runner_up_votes == 0 { Opinion::Agreed(leader) } else { Opinion::Split { missing } }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn result_with_required_lead_is_settled() {
        assert_eq!(opinion::<char>([], 2), Opinion::Silent);
        assert_eq!(opinion("a".chars(), 2), Opinion::Agreed('a'));
        assert_eq!(opinion("aa".chars(), 2), Opinion::Settled('a'));
        assert_eq!(opinion("ab".chars(), 2), Opinion::Split { missing: 2 });
        assert_eq!(opinion("abb".chars(), 2), Opinion::Split { missing: 1 });
        assert_eq!(opinion("abbb".chars(), 2), Opinion::Settled('b'));
        assert_eq!(opinion("abcbb".chars(), 2), Opinion::Settled('b'));
        assert_eq!(opinion("abbaab".chars(), 4), Opinion::Split { missing: 4 });
    }
}
