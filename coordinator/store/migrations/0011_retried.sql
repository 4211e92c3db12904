-- No table changes. Units may be computed again from now on, and earlier versions would count what was said before that.
select 1;
