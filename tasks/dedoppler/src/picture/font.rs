//! A 5×7 bitmap font, defined as ASCII art. It has capital letters, digits, and the lower-case
//! letters that unit names need.

/// Horizontal distance between the starts of two adjacent characters.
pub(super) const ADVANCE: usize = 6;

const HEIGHT: usize = 7;

/// A string of characters, and the pixel rows of their glyphs side by side.
type Sheet = (&'static str, [&'static str; HEIGHT]);

const SHEETS: [Sheet; 5] = [
    (
        "0123456789.",
        [
            " ###    #    ###   ###     #  #####  ###  #####  ###   ###        ",
            "#   #  ##   #   # #   #   ##  #     #     #   # #   # #   #       ",
            "#  ##   #       #     #  # #  ####  #        #  #   # #   #       ",
            "# # #   #      #    ##  #  #      # ####    #    ###   ####       ",
            "##  #   #     #       # #####     # #   #   #   #   #     #       ",
            "#   #   #    #    #   #    #  #   # #   #   #   #   #     #  ##   ",
            " ###   ###  #####  ###     #   ###   ###    #    ###   ###   ##   ",
        ],
    ),
    (
        "ABCDEFGHIJK",
        [
            " ###  ####   ###  ####  ##### #####  ###  #   #  ###    ### #   # ",
            "#   # #   # #   # #   # #     #     #   # #   #   #      #  #  #  ",
            "#   # #   # #     #   # #     #     #     #   #   #      #  # #   ",
            "##### ####  #     #   # ####  ####  # ### #####   #      #  ##    ",
            "#   # #   # #     #   # #     #     #   # #   #   #      #  # #   ",
            "#   # #   # #   # #   # #     #     #   # #   #   #   #  #  #  #  ",
            "#   # ####   ###  ####  ##### #      ###  #   #  ###   ##   #   # ",
        ],
    ),
    (
        "LMNOPQRSTUV",
        [
            "#     #   # #   #  ###  ####   ###  ####   #### ##### #   # #   # ",
            "#     ## ## ##  # #   # #   # #   # #   # #       #   #   # #   # ",
            "#     # # # # # # #   # #   # #   # #   # #       #   #   # #   # ",
            "#     # # # #  ## #   # ####  #   # ####   ###    #   #   # #   # ",
            "#     #   # #   # #   # #     # # # # #       #   #   #   # #   # ",
            "#     #   # #   # #   # #     #  #  #  #      #   #   #   #  # #  ",
            "##### #   # #   #  ###  #      ## # #   # ####    #    ###    #   ",
        ],
    ),
    (
        "WXYZ+-/:,_?",
        [
            "#   # #   # #   # #####                 #                    ###  ",
            "#   # #   # #   #     #   #             # #  ##             #   # ",
            "#   #  # #   # #     #    #            # #   ##                 # ",
            "# # #   #     #     #   ##### #####   #                        #  ",
            "# # #  # #    #    #      #          #       ##   ##          #   ",
            "## ## #   #   #   #       #         #        ##    #              ",
            "#   # #   #   #   #####             #             #   #####   #   ",
        ],
    ),
    (
        "ksz()=",
        [
            "#                   #    #          ",
            "#  #               #      #         ",
            "# #    ###  ####   #      #   ####  ",
            "##    #       #    #      #         ",
            "# #    ##    #     #      #   ####  ",
            "#  #     #  #      #      #         ",
            "#  #  ###   ####    #    #          ",
        ],
    ),
];

/// The width of a line of text at scale 1.
pub(super) fn width(text: &str) -> usize {
    text.chars().count() * ADVANCE
}

/// The set pixels of a character as (row, column). A space has none, and an unknown character is a
/// question mark.
pub(super) fn dots(character: char) -> impl Iterator<Item = (usize, usize)> {
    let (lines, begin) = glyph(character).or_else(|| glyph('?')).unwrap_or(([""; HEIGHT], 0));
    lines.into_iter().enumerate().flat_map(move |(row, line)| {
        let dots = line.bytes().skip(begin).take(ADVANCE).enumerate();
        dots.filter(move |&(_, dot)| dot == b'#' && character != ' ')
            .map(move |(column, _)| (row, column))
    })
}

/// The rows of the sheet that contains a character, and the column at which its glyph starts.
fn glyph(character: char) -> Option<([&'static str; HEIGHT], usize)> {
    SHEETS.iter().find_map(|(characters, lines)| {
        let index = characters.chars().position(|c| c == character)?;
        Some((*lines, index * ADVANCE))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sheet_width_matches_its_character_count() {
        for (characters, lines) in SHEETS {
            for line in lines {
                assert_eq!(line.len(), width(characters), "{characters}: {line:?}");
            }
        }
    }

    #[test]
    fn dots_come_from_the_right_glyph() {
        assert!(dots('-').eq((0..5).map(|column| (3, column))));
        assert!(dots('\u{e9}').eq(dots('?')));
        assert_eq!(dots(' ').count(), 0);
    }
}
